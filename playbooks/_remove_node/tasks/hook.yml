---
- name: Run the hook
  ansible.builtin.include_tasks: ../../_shared/tasks/hook.yml
  loop: ["{{ __remove_node_hook }}"]
  loop_control:
    loop_var: __hook
  vars:
    __hook_files: "{{ remove_node_made.hooks }}"
    hook_operation: remove_node
    hook_node: "{{ remove_node_made.node }}"
    hook_control_plane: "{{ groups.remove_node_api_host[0] }}"
