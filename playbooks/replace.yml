---
# First the phases of site.yml let the spare machines join. They have no hosts in a run that continues an earlier one.
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: replace
    __operation_plan: _replace/tasks/plan.yml

- name: Record the replacement in the cluster
  ansible.builtin.import_playbook: _replace/begin.yml

- name: Prepare the hosts (takeover, package manager, firewall)
  ansible.builtin.import_playbook: _site/hosts.yml
  vars: &build
    __site_plan: "{{ cluster_plan_made }}"

- name: Run the load balancers and the virtual IP
  ansible.builtin.import_playbook: _site/load_balancers.yml
  vars: *build

- name: Prepare the nodes (preflight, container runtime, binaries)
  ansible.builtin.import_playbook: _site/nodes.yml
  vars: *build

- name: Run etcd on its own hosts
  ansible.builtin.import_playbook: _site/etcd.yml
  vars: *build

- name: Change the settings of the running cluster
  ansible.builtin.import_playbook: _site/settings.yml

- name: Complete the first control plane
  ansible.builtin.import_playbook: _site/first_control_plane.yml

- name: Join the new nodes
  ansible.builtin.import_playbook: _site/joins.yml

- name: Install the charts, clean up, and verify
  ansible.builtin.import_playbook: _site/finish.yml
  vars:
    __cluster_verify_ends_run: false

- name: Replace the hosts, one batch after the other
  ansible.builtin.import_playbook: _replace/hosts.yml

- name: Verify the cluster, and print the summary
  ansible.builtin.import_playbook: _replace/finish.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
