---
# BEGIN constants: make generate writes this
control_plane_join_resolv_conf: ''
control_plane_join_exporter: ''
control_plane_join_ca_hash: ''
control_plane_join_next_ca: false
control_plane_join_package_manager: auto
control_plane_join_external_etcd: {}
# END constants

control_plane_join_version: "{{ cluster_kubernetes_version }}"
control_plane_join_endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
control_plane_join_node_name: "{{ inventory_hostname | lower }}"
control_plane_join_cri_socket: >-
  {{ cluster_container_runtime | default('containerd', true)
  | kubeadm.ha.cri_socket(control_plane_join_version, cluster_cri_socket | default(none, true)) }}
control_plane_join_node: >-
  {{ {'nodeRegistration': {'criSocket': control_plane_join_cri_socket}}
  | combine(cluster_join_configuration | default({}, true), recursive=true) }}
control_plane_join_ignore_preflight_errors: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
control_plane_join_address: "{{ cluster_node_address }}"
control_plane_join_node_ip: "{{ control_plane_join_address }}"
control_plane_join_etcd_client: >-
  {{ ['caFile', 'certFile', 'keyFile'] | map('extract', control_plane_join_external_etcd) | list
  if control_plane_join_external_etcd else [] }}
control_plane_join_patches: "{{ cluster_patches | default({}, true) }}"
