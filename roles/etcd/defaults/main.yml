---
# BEGIN constants: make generate writes this
etcd_authority: ''
etcd_hosts: {}
etcd_profiles:
  - etcd-server
  - etcd-peer
  - etcd-healthcheck-client
  - apiserver-etcd-client
etcd_renew_days: 0
etcd_package_manager: auto
etcd_packages:
  - python3-cryptography
etcd_initial_cluster: ''
etcd_endpoints: []
etcd_timeout_seconds: 300
# END constants

etcd_version: "{{ cluster_kubernetes_version }}"
etcd_node_name: "{{ etcd_hosts[inventory_hostname].node_name }}"
etcd_address: "{{ etcd_hosts[inventory_hostname].address }}"


etcd_data_dir: "{{ cluster_etcd_data_dir | default('/var/lib/etcd', true) }}"
etcd_client_port: "{{ cluster_etcd_client_port | default(2379, true) | int }}"
etcd_peer_port: "{{ cluster_etcd_peer_port | default(2380, true) | int }}"
etcd_extra_args: "{{ cluster_etcd_extra_args | default({}, true) }}"
etcd_heartbeat_milliseconds: "{{ cluster_etcd_heartbeat_milliseconds | default(100, true) | int }}"
etcd_election_milliseconds: "{{ cluster_etcd_election_milliseconds | default(1000, true) | int }}"
etcd_local: "{{ cluster_etcd_local | default({}, true) }}"
etcd_cluster: >-
  {{ {
    'clusterName': cluster_name | default('kubernetes', true),
    'etcd': {'local': {'extraArgs': __etcd_metrics | combine(etcd_extra_args, __etcd_tempo)} | combine(etcd_local, recursive=true)},
  }
  | combine({'imageRepository': cluster_image_repository} if cluster_image_repository | default('', true) else {}) }}

# The kubelet, which runs etcd.
etcd_container_runtime: "{{ cluster_container_runtime | default('containerd', true) }}"
etcd_cri_socket: "{{ etcd_container_runtime | kubeadm.ha.cri_socket(etcd_version, cluster_cri_socket | default(none, true)) }}"
etcd_kubelet_path: "{{ __etcd_kubelet_paths[cluster_install_method | default('binaries', true)] }}"
etcd_kubelet: >-
  {{ {'cgroupDriver': cluster_cgroup_driver | default('systemd', true)}
  | combine(cluster_kubelet_configuration | default({}, true), recursive=true) }}
