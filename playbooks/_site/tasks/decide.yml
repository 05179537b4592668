---
- name: Decide what each host needs
  kubeadm.ha.internal.cluster_plan:
    mode: "{{ __site_mode }}"
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ __cluster_plan_scope | default(ansible_play_hosts_all) }}"
    observation: __cluster_plan_observation
    looked_since: "{{ cluster_plan_check.checked_at }}"
    network_objects: "{{ cluster_plan_check.network_objects }}"
    outside_scope: "{{ __cluster_plan_outside.results }}"
  run_once: true
  register: cluster_plan_made

- name: Put the hosts into the groups of their steps
  ansible.builtin.import_tasks: ../../_shared/tasks/groups.yml
  vars:
    __operation_groups: "{{ cluster_plan_made.groups }}"

- name: Return the plan to AWX and other programs
  ansible.builtin.set_stats:
    data:
      plan_result:
        cluster_id: "{{ cluster_plan_made.cluster_id }}"
        actions: "{{ dict(cluster_plan_made.hosts | zip(cluster_plan_made.hosts.values() | map(attribute='plan'))) }}"
        settings: "{{ cluster_plan_made.changed_settings }}"
        warnings: "{{ cluster_plan_made.warnings_found }}"
  run_once: true
  when: __site_mode != 'restore_begun'
