---
- name: Plan
  ansible.builtin.import_playbook: phases/open.yml
  vars:
    __operation: site

- name: Prepare the hosts (takeover, package manager, firewall)
  ansible.builtin.import_playbook: phases/hosts.yml

- name: Run the load balancers and the virtual IP
  ansible.builtin.import_playbook: phases/load_balancers.yml

- name: Prepare the nodes (preflight, container runtime, binaries)
  ansible.builtin.import_playbook: phases/nodes.yml

- name: Run etcd on its own hosts
  ansible.builtin.import_playbook: phases/etcd.yml

- name: Change the settings of a running cluster
  ansible.builtin.import_playbook: phases/settings.yml

- name: Create the first control plane
  ansible.builtin.import_playbook: phases/first_control_plane.yml

- name: Join the other nodes
  ansible.builtin.import_playbook: phases/joins.yml

- name: Install the charts, clean up, and verify
  ansible.builtin.import_playbook: phases/finish.yml

- name: Return the result
  ansible.builtin.import_playbook: phases/close.yml
