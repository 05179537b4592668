---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/control_plane_init.py.
argument_specs:
  main:
    short_description: Create a cluster on this host, or complete an interrupted kubeadm init
    description:
      - Runs C(kubeadm init), unless this host already has a complete cluster. kubeadm reads its configuration from
        memory.
      - Looks only at this host. So check first that no other host has a cluster, as C(plan.yml) does.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      control_plane_init_version:
        description:
          - The Kubernetes version of the new cluster, such as V(1.36.2).
          - Defaults to C(cluster_kubernetes_version).
        type: str
      control_plane_init_node_name:
        description:
          - The name of the node, for the default of O(control_plane_init_node).
          - Defaults to the host's name in the inventory, in lower case.
        type: str
      control_plane_init_address:
        description:
          - The address that the API server advertises, for the default of O(control_plane_init_node).
          - Defaults to C(cluster_node_address), which has no default.
        type: str
      control_plane_init_node_ip:
        description:
          - The kubelet's C(--node-ip), with which it registers the node. One address, or one of IPv4 and one of
            IPv6 with a comma between them. A C(node-ip) or a C(cloud-provider) in C(cluster_init_configuration)
            replaces it.
          - Defaults to O(control_plane_init_address).
        type: str
        version_added: 1.0.0
      control_plane_init_cri_socket:
        description:
          - The container runtime's socket, for the default of O(control_plane_init_node).
          - Defaults to C(cluster_cri_socket), or the socket of C(cluster_container_runtime).
        type: str
      control_plane_init_cluster:
        description:
          - A ClusterConfiguration of C(kubeadm.k8s.io/v1beta4), without C(apiVersion) and C(kind). The role converts
            it for older versions of kubeadm, and fails if that is not possible.
          - Defaults to C(cluster_name), C(cluster_control_plane_endpoint), C(cluster_pod_subnet), C(cluster_service_subnet),
            C(cluster_dns_domain) and C(cluster_image_repository). C(cluster_configuration) overrides them.
        type: dict
      control_plane_init_external_etcd:
        description: The field C(etcd.external) of the ClusterConfiguration, if etcd runs on separate hosts. It
          is used in the default of O(control_plane_init_cluster).
        type: dict
        default: {}
      control_plane_init_node:
        description:
          - An InitConfiguration of C(kubeadm.k8s.io/v1beta4).
          - Defaults to the node's name, its address with port 6443, and the runtime's socket. C(cluster_init_configuration)
            overrides them.
        type: dict
      control_plane_init_kubelet:
        description:
          - The KubeletConfiguration for all nodes of the cluster.
          - Defaults to C(cluster_kubelet_configuration), with C(cluster_cgroup_driver) as C(cgroupDriver).
        type: dict
      control_plane_init_kube_proxy:
        description:
          - The KubeProxyConfiguration of the cluster.
          - Defaults to C(cluster_kube_proxy_configuration), or none.
        type: dict
      control_plane_init_skip_phases:
        description:
          - Phases of C(kubeadm init) to skip, such as V(addon/coredns).
          - Defaults to C(cluster_kubeadm_skip_phases), or none.
        type: list
        elements: str
      control_plane_init_ignore_preflight_errors:
        description:
          - Names of kubeadm's preflight checks whose errors it ignores.
          - Defaults to C(cluster_kubeadm_ignore_preflight_errors), or none.
        type: list
        elements: str
      control_plane_init_patches:
        description:
          - Patches for the files that kubeadm generates on this host, by their file names.
          - Defaults to C(cluster_patches), or none.
        type: dict
