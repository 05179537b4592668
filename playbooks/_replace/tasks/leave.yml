---
- name: Wait until the other nodes are healthy
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    nodes: "{{ replace_made.nodes | difference(__turn_nodes) }}"
    leaders: true # the previous host may have run them
    timeout_seconds: 300
  delegate_to: "{{ __turn.api_host }}"
  run_once: true

- name: Record that the hosts leave, and the labels and taints of their nodes
  kubeadm.ha.internal.replacement_record:
    step: leaving
    hosts: "{{ ansible_play_batch }}"
  delegate_to: "{{ __turn.api_host }}"
  run_once: true

# Before the drain, because pods can need them on their next node.
- name: Give the labels and taints to the nodes of the spare machines
  kubeadm.ha.internal.replacement_record:
    step: labels
    nodes: "{{ dict(ansible_play_batch | zip(ansible_play_batch | map('extract', replace_made.turns, 'spare_node'))) }}"
  delegate_to: "{{ __turn.api_host }}"
  run_once: true
  when: __turn.spare is truthy and __turn.node is truthy

- name: Keep cluster DNS available
  ansible.builtin.import_tasks: ../../_shared/tasks/protect_dns.yml
  vars:
    __drain:
      api_host: "{{ __turn.api_host }}"
      nodes: "{{ replace_made.nodes }}"
  when: __turn.node is truthy and __turn.stage == 'waiting'

- name: Hand over the virtual IP
  ansible.builtin.include_tasks: ../../_shared/tasks/hand_over_virtual_ip.yml
  vars:
    __handover_address: "{{ replace_made.virtual_ip.address }}"
  when: __turn.hands_over

- name: Stop the load balancer
  ansible.builtin.include_role:
    name: kubeadm.ha.reset
  vars:
    reset_cluster_id: "{{ replace_made.cluster_id }}"
    reset_load_balancer: true
    reset_node: false
  when: __turn.is_only_balancer and __turn.answers

- name: Remove the node or the etcd member
  ansible.builtin.include_tasks: remove.yml
  vars:
    __removal_operation: replace
    __removal_returns: "{{ __turn.spare is falsy }}"
  when: not __turn.is_only_balancer
