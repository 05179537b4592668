---
# The hook __hook of this host, from the paths in __hook_files. The node records which one has to succeed next.
- name: Record on the node that the hook has begun
  kubeadm.ha.node_drain:
    name: "{{ hook_node }}"
    state: noted
    hook: "{{ hook_operation }}:{{ __hook }}"
  delegate_to: "{{ hook_control_plane }}"
  when: __hook == 'before_drain'

- name: Run the hook, or say how to go on
  when: __hook in __hook_files
  block:
    - name: Run the hook {{ __hook }}
      ansible.builtin.include_tasks: "{{ __hook_files[__hook] }}"
  rescue:
    - name: End the run because the hook has failed
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }}: hook {{ __hook }}: found a failed task in {{ __hook_files[__hook] }}, expected success
          [OpenHook]. Correct the cause above, and run the same command again. It repeats this hook first.

- name: Record that the hook has succeeded
  kubeadm.ha.node_drain:
    name: "{{ hook_node }}"
    state: noted
    hook: "{{ hook_operation ~ ':after_node' if __hook == 'before_drain' and 'after_node' in __hook_files else '' }}"
  delegate_to: "{{ hook_control_plane }}"
