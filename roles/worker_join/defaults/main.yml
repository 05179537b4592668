---
# BEGIN constants: make generate writes this
worker_join_resolv_conf: ''
# END constants

worker_join_version: "{{ cluster_kubernetes_version }}"
worker_join_endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
worker_join_node_name: "{{ inventory_hostname | lower }}"
worker_join_node_ip: "{{ cluster_node_address | default('', true) }}"
worker_join_cri_socket: >-
  {{ cluster_container_runtime | default('containerd', true)
  | kubeadm.ha.cri_socket(worker_join_version, cluster_cri_socket | default(none, true)) }}
worker_join_node: >-
  {{ {'nodeRegistration': {'criSocket': worker_join_cri_socket}}
  | combine(cluster_join_configuration | default({}, true), recursive=true) }}
worker_join_ignore_preflight_errors: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
worker_join_patches: "{{ cluster_patches | default({}, true) }}"
