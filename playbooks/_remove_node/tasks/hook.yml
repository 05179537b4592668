---
- name: Run the hook
  ansible.builtin.include_tasks: ../../_shared/tasks/hook.yml
  loop: ["{{ __remove_node_hook }}"]
  loop_control:
    loop_var: __hook
  vars:
    __hook_files: "{{ __removal.hooks }}"
    hook_operation: "{{ __removal_operation }}"
    hook_node: "{{ __removal.node }}"
    hook_control_plane: "{{ __removal.api_host }}"
