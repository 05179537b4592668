---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/reset.py.
argument_specs:
  main:
    short_description: Remove the cluster from this host
    description:
      - Runs C(kubeadm reset), and removes what it leaves of the cluster.
      - Does not remove the host's etcd member and Node object. In a running cluster, run C(remove_node.yml) instead.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      reset_cluster_id:
        description: The ID of the cluster, as the plan prints it.
        type: str
        required: true
      reset_kubernetes_version:
        description:
          - The cluster's version. The format of the container runtime's socket depends on it.
          - Defaults to C(cluster_kubernetes_version).
        type: str
      reset_cri_socket:
        description:
          - The socket of the container runtime, if the kubelet's configuration does not have it.
          - Defaults to C(cluster_cri_socket), or the default socket of O(reset_container_runtime).
        type: str
      reset_etcd_data_dir:
        description:
          - The data directory of the host's etcd member. If it is empty, only the directory in its manifest is
            used.
          - Defaults to C(cluster_etcd_data_dir), to C(etcd.local.dataDir) of C(cluster_configuration), or C(/var/lib/etcd).
            With C(cluster_etcd_endpoints), it is empty.
        type: str
      reset_load_balancer:
        description: Whether to stop HAProxy and keepalived, if this collection configured them.
        type: bool
        default: false
      reset_keep_snapshots:
        description: Whether to keep the local backups, and the snapshots that upgrades and repairs have left in
          C(/var/backups/kubeadm.ha).
        type: bool
        default: false
        version_added: 1.2.0
      reset_packages:
        description: Whether to remove the Kubernetes programs, the container runtime and its images.
        type: bool
        default: false
      reset_node:
        description: Whether the host is a node or an etcd host. Other hosts keep their pods, network and packages.
        type: bool
        default: true
      reset_install_method:
        description:
          - How the Kubernetes programs were installed. With V(existing), they always stay.
          - Defaults to C(cluster_install_method) or V(binaries).
        type: str
      reset_container_runtime:
        description:
          - The container runtime.
          - Defaults to C(cluster_container_runtime) or V(containerd).
        type: str
      reset_bin_dir:
        description:
          - The folder of the programs.
          - Defaults to C(cluster_bin_dir) or C(/usr/local/bin).
        type: path
      reset_cni_bin_dir:
        description:
          - The folder of the CNI plugins.
          - Defaults to C(cluster_cni_bin_dir) or C(/opt/cni/bin).
        type: path
