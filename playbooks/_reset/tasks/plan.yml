---
- name: Check the variables before the first connection
  kubeadm.ha.internal.reset_plan:
    scope: "{{ ansible_play_hosts_all }}"
  delegate_to: localhost # a host's own connection variables can have undefined names
  run_once: true

- name: Wait for other runs
  ansible.builtin.import_tasks: ../../_shared/tasks/lease.yml

- name: Plan the reset
  ansible.builtin.import_role:
    name: kubeadm.ha.reset_plan
    rolespec_validate: false # it would run on each host before the variables are checked
  vars:
    reset_plan_confirm: "{{ reset_confirm | default('') }}"
    reset_plan_outside: "{{ cluster_plan_control_plane + cluster_plan_etcd }}"
    reset_plan_load_balancers: "{{ cluster_plan_load_balancers }}"
    __reset_plan_keep_snapshots: "{{ reset_keep_snapshots | default(false) }}"
    __reset_plan_nodes: "{{ cluster_plan_control_plane + cluster_plan_workers + cluster_plan_etcd }}"
