---
- name: Wait until all control planes and etcd members are healthy
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    nodes: "{{ upgrade_made.control_planes }}"
    members: "{{ upgrade_made.members }}"
    external_etcd: "{{ upgrade_made.external_etcd }}"
