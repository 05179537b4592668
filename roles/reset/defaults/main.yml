---
# BEGIN constants: make generate writes this
reset_load_balancer: false
reset_keep_snapshots: false
reset_packages: false
reset_node: true
# END constants

reset_kubernetes_version: "{{ cluster_kubernetes_version }}"
reset_cri_socket: >-
  {{ reset_container_runtime
  | kubeadm.ha.cri_socket(reset_kubernetes_version, cluster_cri_socket | default(none, true)) }}
# An etcd outside of the inventory may have its data in the same folder.
reset_etcd_data_dir: >-
  {{ '' if cluster_etcd_endpoints | default([], true) else
  cluster_etcd_data_dir | default(cluster_configuration.etcd.local.dataDir | default('/var/lib/etcd', true), true) }}
reset_install_method: "{{ cluster_install_method | default('binaries', true) }}"
reset_container_runtime: "{{ cluster_container_runtime | default('containerd', true) }}"
reset_bin_dir: "{{ cluster_bin_dir | default('/usr/local/bin', true) }}"
reset_cni_bin_dir: "{{ cluster_cni_bin_dir | default('/opt/cni/bin', true) }}"
