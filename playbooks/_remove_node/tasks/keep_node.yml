---
# After a failed drain, or if etcd keeps the member.
- name: Keep the error
  ansible.builtin.set_fact:
    __removal_error: "{{ ansible_failed_result.results | default([ansible_failed_result]) | select('failed') | map(attribute='msg') | first }}"

- name: Uncordon the node, unless it was cordoned before
  kubeadm.ha.node_drain:
    name: "{{ __removal.node }}"
    state: schedulable
    owner: remove_node
  delegate_to: "{{ __removal.api_host }}"
  when: __removal.registered
  ignore_errors: true # noqa: ignore-errors - the load balancers are restored in any case

- name: Restore the load balancers
  ansible.builtin.import_tasks: servers.yml
  vars:
    __load_balancer_without: []

- name: Report the error
  ansible.builtin.fail:
    msg: "{{ __removal_error }}"
