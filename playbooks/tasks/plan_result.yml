---
- name: Return the plan to AWX and other programs
  ansible.builtin.set_stats:
    data:
      plan_result:
        cluster_id: "{{ cluster_plan_made.cluster_id }}"
        actions: "{{ dict(cluster_plan_made.hosts | zip(cluster_plan_made.hosts.values() | map(attribute='plan'))) }}"
        settings: "{{ cluster_plan_made.changed_settings }}"
        warnings: "{{ cluster_plan_made.warnings_found }}"
  run_once: true
