---
# After a failed drain, or if etcd keeps the member. The plays of cancel.yml then end the run.
- name: Keep the error for the end of the run
  ansible.builtin.set_fact:
    remove_node_error: "{{ ansible_failed_result.msg }}"

- name: Select the load balancers to restore
  ansible.builtin.add_host:
    name: "{{ item }}"
    groups: remove_node_restore
  loop: "{{ groups.remove_node_load_balancers | default([]) }}"
  changed_when: false # only the inventory in memory changes

- name: Uncordon the node, unless it was cordoned before
  kubeadm.ha.node_drain:
    name: "{{ remove_node_made.node }}"
    state: schedulable
    owner: remove_node
  when: remove_node_made.node | length > 0
  ignore_errors: true # noqa: ignore-errors - the load balancers are restored in any case
