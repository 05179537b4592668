---
# plugins/plugin_utils/_operations/remove_node/plan.py has the steps, with the groups by which the plays select hosts.
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: remove_node
    __operation_plan: _remove_node/tasks/plan.yml

# First, because a run that is repeated may no longer contact the host.
- name: Move the backups and the virtual IP to hosts that stay
  ansible.builtin.import_playbook: _remove_node/hand_over.yml

- name: Take the node out of the load balancers, and drain it
  ansible.builtin.import_playbook: _remove_node/drain.yml

- name: Cancel the removal if the drain has failed
  ansible.builtin.import_playbook: _remove_node/cancel.yml

- name: Take the host out of etcd
  ansible.builtin.import_playbook: _remove_node/etcd.yml

- name: Cancel the removal if etcd keeps the member
  ansible.builtin.import_playbook: _remove_node/cancel.yml

- name: Reset the host, and delete its node
  ansible.builtin.import_playbook: _remove_node/delete.yml

- name: Verify the cluster, and print the summary
  ansible.builtin.import_playbook: _remove_node/verify.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
