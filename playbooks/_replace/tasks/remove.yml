---
- name: Plan the removal, for the cluster as it is now
  ansible.builtin.import_tasks: ../../_remove_node/tasks/decide.yml
  run_once: true
  vars:
    __removal_request:
      names: "{{ ansible_play_batch }}"
      drain_timeout_seconds: "{{ __turn_seconds }}"
      returning: "{{ __removal_returns }}"
      without: "{{ groups.cluster_dead | default([]) | intersect(replace_made.removed) }}"

- name: Remove the host
  ansible.builtin.include_tasks: ../../_remove_node/tasks/remove.yml
  vars:
    __removal: "{{ remove_node_planned.removals[inventory_hostname] }}"
    __removal_seconds: "{{ __turn_seconds }}"
    __removal_ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
