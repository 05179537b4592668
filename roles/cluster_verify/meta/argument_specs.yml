---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/cluster_verify.py.
argument_specs:
  main:
    short_description: Wait until the cluster is healthy, and write a kubeconfig
    description:
      - Runs on one control plane. Waits until nodes, etcd members and the endpoint are healthy. Then writes an
        administrator's kubeconfig on the controller, and prints a summary. If something is not healthy in time,
        it lists all problems.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      cluster_verify_endpoint:
        description:
          - The control plane endpoint, C(host:port). It is also the server in the kubeconfig, unless C(cluster_load_balancer)
            is V(local).
          - Defaults to C(cluster_control_plane_endpoint).
        type: str
      cluster_verify_cluster_name:
        description:
          - The cluster's name in the kubeconfig and in the summary.
          - Defaults to C(cluster_name), or V(kubernetes).
        type: str
      cluster_verify_nodes:
        description: Names of the nodes that must be Ready. The API servers of these control planes must answer.
        type: list
        elements: str
        default: []
      cluster_verify_ready:
        description:
          - Whether nodes must be Ready. If it is false, they must only be registered.
          - Defaults to false if C(cluster_network) is V(none), because nodes are not Ready without a network.
        type: bool
      cluster_verify_members:
        description: Names of the etcd members that must be healthy voters.
        type: list
        elements: str
        default: []
      cluster_verify_external_etcd:
        description: The field C(etcd.external) of the ClusterConfiguration, if etcd runs on separate hosts.
        type: dict
        default: {}
      cluster_verify_ignored:
        description:
          - Codes of checks that only cause warnings, such as V(PodNetwork).
          - Defaults to C(cluster_kubeadm_ignore_preflight_errors), or none.
        type: list
        elements: str
        version_added: 1.1.0
      cluster_verify_timeout_seconds:
        description: How long to wait until the cluster is healthy.
        type: int
        default: 180
      cluster_verify_kubeconfig:
        description:
          - The path of the administrator's kubeconfig on the controller.
          - Defaults to C(cluster_kubeconfig_path), or C(kubeconfig) in the inventory's folder.
        type: path
      cluster_verify_users:
        description:
          - Users who get their own kubeconfig. M(kubeadm.ha.kubeconfigs) documents the fields.
          - Defaults to C(cluster_users), or none.
        type: list
        elements: dict
