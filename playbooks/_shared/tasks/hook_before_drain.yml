---
# turns.begun lists the hosts on which an interrupted run has already passed this hook.
- name: Run the user's tasks before the drain
  ansible.builtin.include_tasks: hook.yml
  loop: [before_drain]
  loop_control:
    loop_var: __hook
  vars:
    __hook_files: "{{ __drain.hooks[inventory_hostname] | default({}) }}"
    hook_operation: "{{ __drain.owner }}"
    hook_node: "{{ __drain.names[inventory_hostname] }}"
    hook_control_plane: "{{ __drain.api_host }}"
  when: inventory_hostname in __drain.hooks and inventory_hostname not in __drain.turns.begun
