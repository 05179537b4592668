---
reset_plan_confirm: ""
reset_plan_outside: []
reset_plan_load_balancers: []
reset_plan_kubernetes_version: "{{ cluster_kubernetes_version }}"
reset_plan_endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
reset_plan_cri_socket: >-
  {{ cluster_container_runtime | default('containerd', true)
  | kubeadm.ha.cri_socket(reset_plan_kubernetes_version, cluster_cri_socket | default(none, true)) }}
reset_plan_etcd_data_dir: >-
  {{ '' if cluster_etcd_endpoints | default([], true) else
  cluster_etcd_data_dir | default(cluster_configuration.etcd.local.dataDir | default('/var/lib/etcd', true), true) }}
