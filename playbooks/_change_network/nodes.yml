---
- name: Move the nodes, one batch at a time
  hosts: "{{ lookup('kubeadm.ha.operation', turns='hosts') }}"
  gather_facts: false
  serial: "{{ lookup('kubeadm.ha.operation', turns='sizes') }}"
  max_fail_percentage: 0
  tasks:
    - name: Drain the nodes, and give them the other network
      ansible.builtin.import_tasks: ../_shared/tasks/drain_and_return.yml
      vars:
        __drain_work: ../../_change_network/tasks/move_node.yml
        __drain: >-
          {{ dict(change_network_made, owner='change_network', healthy=change_network_made.nodes,
          seconds=change_network_drain_timeout_seconds | default(300)) }}
