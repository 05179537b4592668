---
# BEGIN constants: make generate writes this
control_plane_init_external_etcd: {}
# END constants

control_plane_init_version: "{{ cluster_kubernetes_version }}"
control_plane_init_node_name: "{{ inventory_hostname | lower }}"
control_plane_init_address: "{{ cluster_node_address }}"
control_plane_init_node_ip: "{{ control_plane_init_address }}"
control_plane_init_cri_socket: >-
  {{ cluster_container_runtime | default('containerd', true)
  | kubeadm.ha.cri_socket(control_plane_init_version, cluster_cri_socket | default(none, true)) }}
control_plane_init_cluster: >-
  {{ {
    'clusterName': cluster_name | default('kubernetes', true),
    'controlPlaneEndpoint': lookup('kubeadm.ha.endpoint'),
    'networking': {
      'podSubnet': cluster_pod_subnet | default('10.244.0.0/16', true),
      'serviceSubnet': cluster_service_subnet | default('10.96.0.0/12', true),
      'dnsDomain': cluster_dns_domain | default('cluster.local', true),
    },
  }
  | combine({'imageRepository': cluster_image_repository} if cluster_image_repository | default('', true) else {})
  | combine({'etcd': {'external': control_plane_init_external_etcd}} if control_plane_init_external_etcd else {})
  | combine(cluster_configuration | default({}, true), recursive=true) }}
control_plane_init_node: >-
  {{ {
    'nodeRegistration': {'name': control_plane_init_node_name, 'criSocket': control_plane_init_cri_socket},
    'localAPIEndpoint': {'advertiseAddress': control_plane_init_address, 'bindPort': 6443},
  } | combine(cluster_init_configuration | default({}, true), recursive=true) }}
control_plane_init_kubelet: >-
  {{ {'cgroupDriver': cluster_cgroup_driver | default('systemd', true)}
  | combine(cluster_kubelet_configuration | default({}, true), recursive=true) }}
control_plane_init_kube_proxy: "{{ cluster_kube_proxy_configuration | default({}, true) }}"
control_plane_init_skip_phases: "{{ cluster_kubeadm_skip_phases | default([], true) }}"
control_plane_init_ignore_preflight_errors: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
control_plane_init_patches: "{{ cluster_patches | default({}, true) }}"
