---
- name: Check the inventory and its variables
  kubeadm.ha.internal.inventory_check:
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ __cluster_plan_scope | default(ansible_play_hosts_all) }}"
  delegate_to: localhost # a host's own connection variables can have undefined names
  run_once: true
  register: cluster_plan_check
