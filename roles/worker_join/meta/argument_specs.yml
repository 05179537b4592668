---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/worker_join.py.
argument_specs:
  main:
    short_description: Join this host as a worker
    description:
      - Runs C(kubeadm join), unless this host is already a node of the cluster. kubeadm reads its configuration
        from memory. After an interrupted join, the role resets the host, and joins again.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      worker_join_credentials:
        description: The registered result of M(kubeadm.ha.join_credentials).
        type: dict
        required: true
        no_log: true
      worker_join_version:
        description:
          - The Kubernetes version of the cluster, such as V(1.36.2).
          - Defaults to C(cluster_kubernetes_version).
        type: str
      worker_join_endpoint:
        description:
          - The control plane endpoint, C(host:port).
          - Defaults to C(cluster_control_plane_endpoint).
        type: str
      worker_join_node_name:
        description:
          - The name of the node.
          - Defaults to the host's name in the inventory, in lower case.
        type: str
      worker_join_node_ip:
        description:
          - The kubelet's C(--node-ip), with which it registers the node. One address, or one of IPv4 and one of
            IPv6 with a comma between them. A C(node-ip) or a C(cloud-provider) in C(cluster_join_configuration)
            replaces it.
          - Defaults to C(cluster_node_address), or the kubelet's choice.
        type: str
        version_added: 1.0.0
      worker_join_resolv_conf:
        description: The kubelet's C(--resolv-conf), for a host on which the file in the cluster's configuration
          does not exist.
        type: str
        default: ''
        version_added: 1.0.0
      worker_join_cri_socket:
        description:
          - The container runtime's socket, for the default of O(worker_join_node).
          - Defaults to C(cluster_cri_socket), or the socket of C(cluster_container_runtime).
        type: str
      worker_join_node:
        description:
          - More fields of the JoinConfiguration (C(kubeadm.k8s.io/v1beta4)), without C(controlPlane). The role
            sets C(discovery) itself.
          - Defaults to the runtime's socket and C(cluster_join_configuration).
        type: dict
      worker_join_ignore_preflight_errors:
        description:
          - Names of kubeadm's preflight checks whose errors it ignores.
          - Defaults to C(cluster_kubeadm_ignore_preflight_errors), or none.
        type: list
        elements: str
      worker_join_patches:
        description:
          - Patches for the files that kubeadm generates on this host, by their file names.
          - Defaults to C(cluster_patches), or none.
        type: dict
