---
- name: Check the inventory and its variables
  kubeadm.ha.internal.cluster_plan:
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    variables: "{{ cluster_plan_variables or omit }}"
    labels: "{{ cluster_plan_labels or omit }}"
    taints: "{{ cluster_plan_taints or omit }}"
    schedulable: "{{ cluster_plan_schedulable or omit }}"
  delegate_to: localhost # a host's own connection variables can have undefined names
  run_once: true
  register: cluster_plan_check
