---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: site
    __operation_plan: _site/tasks/plan.yml

- name: Prepare the hosts (takeover, package manager, firewall)
  ansible.builtin.import_playbook: _site/hosts.yml
  vars: &build
    __site_plan: "{{ cluster_plan_made }}" # a restore runs these phases with a plan of its own

- name: Run the load balancers and the virtual IP
  ansible.builtin.import_playbook: _site/load_balancers.yml
  vars: *build

- name: Prepare the nodes (preflight, container runtime, binaries)
  ansible.builtin.import_playbook: _site/nodes.yml
  vars: *build

- name: Run etcd on its own hosts
  ansible.builtin.import_playbook: _site/etcd.yml
  vars: *build

- name: Change the settings of a running cluster
  ansible.builtin.import_playbook: _site/settings.yml

- name: Create the first control plane
  ansible.builtin.import_playbook: _site/first_control_plane.yml

- name: Join the other nodes
  ansible.builtin.import_playbook: _site/joins.yml

- name: Install the charts, clean up, and verify
  ansible.builtin.import_playbook: _site/finish.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
