---
- name: Refuse an inventory without a control plane
  kubeadm.ha.cluster_plan: # without hosts, it names the groups that have other names
    control_plane: []
    workers: []
    load_balancers: []
    scope: []
  when: not groups.control_plane | default([]) | difference(groups.cluster_dead | default([]))
  run_once: true

- name: Refuse a limit without hosts of the cluster
  ansible.builtin.fail:
    msg: "cluster: --limit: found no host of the cluster, expected at least one [MissingHosts]. Correct it."
  when:
    - ansible_limit is defined
    - not ansible_play_hosts_all | intersect(of_cluster | map('extract', groups) | select('defined') | flatten)
  run_once: true
  vars:
    of_cluster: [control_plane, workers, load_balancers, etcd]
