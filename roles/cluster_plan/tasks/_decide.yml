---
- name: Decide what each host needs
  kubeadm.ha.internal.cluster_plan:
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: __cluster_plan_observation
    looked_since: "{{ cluster_plan_check.checked_at }}"
    network_objects: "{{ cluster_plan_check.network_objects }}"
    outside_scope: "{{ __cluster_plan_outside.results }}"
    mode: "{{ 'restore_begun' if groups.get('restore_hosts') else 'restore' if recover_confirm | default('') else 'repair' }}"
  run_once: true
  register: cluster_plan_made

# group_by would start a process for each host, also for those without a group.
- name: Add each host to the groups of its planned steps
  ansible.builtin.add_host:
    name: "{{ item.0 }}"
    groups: "{{ item.1 }}"
  loop: >-
    {{ cluster_plan_made.hosts | zip(cluster_plan_made.hosts.values() | map(attribute='groups'))
    | selectattr(1) | rejectattr(0, 'contains', ':') | map('list') }}
  changed_when: false # changes only the in-memory inventory, not the host

- name: Add hosts whose names have a colon to the groups of their planned steps
  ansible.builtin.group_by:
    key: "{{ item }}"
  loop: "{{ cluster_plan_made.hosts[inventory_hostname].groups if ':' in inventory_hostname else [] }}"
  run_once: "{{ ':' not in ansible_play_hosts_all | join }}"
  changed_when: false

- name: Return the plan to AWX and other programs
  ansible.builtin.set_stats:
    data:
      plan_result:
        cluster_id: "{{ cluster_plan_made.cluster_id }}"
        actions: "{{ dict(cluster_plan_made.hosts | zip(cluster_plan_made.hosts.values() | map(attribute='plan'))) }}"
        settings: "{{ cluster_plan_made.changed_settings }}"
        warnings: "{{ cluster_plan_made.warnings_found }}"
  run_once: true
  when: __cluster_plan_returns | default(false)
