---
# The plan chooses one kind of run, and puts the hosts into the groups of its plays. The other plays have no hosts.
#   Diagnosis: without recover_apply, all hosts are in the group cluster_dead, so that no later play contacts one.
#   Repair:    keeps etcd's data. It removes what is lost, and goes on like site.yml. Its groups are recover_*.
#   Restore:   replaces that data, and builds the control planes again. Its groups are restore_*.
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: recover
    __operation_plan: _recover/tasks/plan.yml

- name: Both | Delete decrypted snapshots; in a restore, mark the workers that get other binaries
  ansible.builtin.import_playbook: _recover/begin.yml

# It also restores etcd in place, for control planes that cannot be built again.
- name: Repair | Remove lost members and nodes, and plan the build
  ansible.builtin.import_playbook: _recover/repair.yml

- name: Both | Prepare the hosts
  ansible.builtin.import_playbook: _site/hosts.yml
  vars: &early_build
    # A restore has no API to plan from yet, so it brings its own plan of the build. A repair has registered one.
    __site_plan: "{{ recover_made.restore.build if recover_made.is_restore else cluster_plan_made }}"
    __kubernetes_packages_restores: "{{ recover_made.is_restore or 'recover_returned' in group_names }}"

- name: Both | Run the load balancers and the virtual IP
  ansible.builtin.import_playbook: _site/load_balancers.yml
  vars: *early_build

- name: Both | Prepare the nodes (preflight, container runtime, binaries)
  ansible.builtin.import_playbook: _site/nodes.yml
  vars: *early_build

- name: Restore | Test the restored data, save the present state, and clear the hosts
  ansible.builtin.import_playbook: _recover/restore_data.yml

- name: Both | Run etcd on its own hosts
  ansible.builtin.import_playbook: _site/etcd.yml
  vars: *early_build

- name: Restore | Build the first control plane on the restored data, and plan the rest of the build
  ansible.builtin.import_playbook: _recover/restore_control_plane.yml

- name: Both | Change the settings of the running nodes
  ansible.builtin.import_playbook: _site/settings.yml

- name: Both | Complete the first control plane
  ansible.builtin.import_playbook: _site/first_control_plane.yml

- name: Both | Join the other nodes
  ansible.builtin.import_playbook: _site/joins.yml

- name: Restore | Remove the rules for policies that nothing keeps up any more
  ansible.builtin.import_playbook: _recover/restore_policies.yml

- name: Both | Install the charts, clean up, and verify
  ansible.builtin.import_playbook: _site/finish.yml

- name: Both | Restart pods with stale addresses, encrypt former data, check the repair, and print a summary
  ansible.builtin.import_playbook: _recover/finish.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
