---
- name: Run a probe pod on each node
  ansible.builtin.include_tasks: ../../_shared/tasks/probe.yml
  vars:
    __probe_node: "{{ cluster_plan_made.node_labels[inventory_hostname].name }}"
    __probe:
      api_host: "{{ cluster_plan_made.api_host }}"
      nodes: "{{ ansible_play_batch | select('in', cluster_plan_made.node_labels) | map('extract', cluster_plan_made.node_labels, 'name') | list }}"
      traffic: "{{ cluster_network | default('bridge', true) != 'none' }}" # the user may install one later
  when: not ansible_check_mode and inventory_hostname in cluster_plan_made.node_labels
