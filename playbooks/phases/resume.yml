---
# __made is the plan of an upgrade or of reboots.
- name: Finish the nodes at which an earlier run has stopped
  hosts: "{{ lookup('kubeadm.ha.operation', turns='resumed') }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    hook_node: "{{ __made.names[inventory_hostname] }}"
    hook_control_plane: "{{ __made.api_host }}"
  tasks:
    - name: Try the node
      ansible.builtin.include_tasks: ../tasks/probe.yml
      vars:
        __probe_node: "{{ hook_node }}"
        __probe:
          api_host: "{{ __made.api_host }}"
          nodes: "{{ ansible_play_batch | map('extract', __made.names) | list }}"

    - name: Uncordon the node
      kubeadm.ha.node_drain:
        name: "{{ hook_node }}"
        state: schedulable
        owner: reboot
      delegate_to: "{{ __made.api_host }}"

    - name: Repeat the open hooks
      ansible.builtin.include_tasks: ../tasks/hook.yml
      loop: "{{ __made.turns.resumed[inventory_hostname].hooks }}"
      loop_control:
        loop_var: __hook
      vars:
        __hook_files: "{{ __made.hooks[inventory_hostname] | default({}) }}"
        hook_operation: "{{ __made.turns.resumed[inventory_hostname].operation }}"
