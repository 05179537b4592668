---
- name: Run the user's tasks after the node is back
  ansible.builtin.include_tasks: hook.yml
  loop: [after_node]
  loop_control:
    loop_var: __hook
  vars:
    __hook_files: "{{ __drain.hooks[inventory_hostname] | default({}) }}"
    hook_operation: "{{ __drain.owner }}"
    hook_node: "{{ __drain.names[inventory_hostname] }}"
    hook_control_plane: "{{ __drain.api_host }}"
  when: inventory_hostname in __drain.hooks or inventory_hostname in __drain.turns.begun
