---
argument_specs:
  main:
    short_description: Check if these hosts may be reset
    description:
      - Prints what a reset would remove. Fails with all errors at once.
      - Changes nothing. Sets the variable C(reset_plan_made).
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      reset_plan_confirm:
        description: The ID of the cluster to remove, or V(none) if no host shows one.
        type: str
        default: ""
      reset_plan_outside:
        description:
          - All control planes and etcd hosts of the cluster. The role checks those that are not in the play.
        type: list
        elements: str
        default: []
      reset_plan_load_balancers:
        description: The load balancers of the cluster.
        type: list
        elements: str
        default: []
      reset_plan_kubernetes_version:
        description:
          - The cluster's version.
          - Defaults to C(cluster_kubernetes_version).
        type: str
      reset_plan_endpoint:
        description:
          - The control plane endpoint.
          - Defaults to C(cluster_control_plane_endpoint).
        type: str
      reset_plan_cri_socket:
        description:
          - The socket of the container runtime, if the kubelet's configuration does not have it.
          - Defaults to C(cluster_cri_socket), or to the default socket of C(cluster_container_runtime).
        type: str
      reset_plan_etcd_data_dir:
        description:
          - The data directory of etcd members. If it is empty, only the directory in the manifest is used.
          - Defaults to C(cluster_etcd_data_dir), to C(etcd.local.dataDir) of C(cluster_configuration), or to
            C(/var/lib/etcd). With C(cluster_etcd_endpoints), it is empty.
        type: str
