---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/etcd_restore.py.
argument_specs:
  main:
    short_description: Restore etcd on this host, as its only member
    description:
      - The same as the entry point C(begin). The README has the order of the entry points.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      etcd_restore_cluster_id:
        description: The ID of the cluster, as confirmation. C(recover.yml) prints it. It is required.
        type: str
        default: ''
      etcd_restore_source:
        description: V(data) restores the data of this host's member, and V(snapshot) the file O(etcd_restore_snapshot).
        type: str
        choices:
          - data
          - snapshot
        default: data
      etcd_restore_snapshot:
        description: The path of an unencrypted snapshot on this host, for O(etcd_restore_source=snapshot).
        type: str
        default: ''
      etcd_restore_endpoints:
        description: Client URLs of more members to check for a quorum.
        type: list
        elements: str
        default: []
      etcd_restore_node_name:
        description: The expected name of the member. By default, any name is accepted.
        type: str
        default: ''
      etcd_restore_peer_url:
        description: The expected peer URL of the member. By default, any URL is accepted.
        type: str
        default: ''
      etcd_restore_version:
        description: The version of etcd in its image, if the image's tag does not have it.
        type: str
        default: ''
      etcd_restore_timeout_seconds:
        description: How long to wait for etcd, the kubelet and the API server in each step.
        type: int
        default: 300
      etcd_restore_data_dir:
        description:
          - The data directory of the member.
          - Defaults to C(cluster_etcd_data_dir), or else C(/var/lib/etcd).
        type: str
      etcd_restore_endpoint:
        description:
          - The control plane endpoint, C(host:port).
          - Defaults to C(cluster_control_plane_endpoint).
        type: str
  verify:
    short_description: Check if the restore is possible
    description:
      - Run it on the host that restores etcd. It changes nothing.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      etcd_restore_cluster_id:
        description: The ID of the cluster, as confirmation. C(recover.yml) prints it. It is required.
        type: str
        default: ''
      etcd_restore_source:
        description: V(data) restores the data of this host's member, and V(snapshot) the file O(etcd_restore_snapshot).
        type: str
        choices:
          - data
          - snapshot
        default: data
      etcd_restore_snapshot:
        description: The path of an unencrypted snapshot on this host, for O(etcd_restore_source=snapshot).
        type: str
        default: ''
      etcd_restore_endpoints:
        description: Client URLs of more members to check for a quorum.
        type: list
        elements: str
        default: []
      etcd_restore_node_name:
        description: The expected name of the member. By default, any name is accepted.
        type: str
        default: ''
      etcd_restore_peer_url:
        description: The expected peer URL of the member. By default, any URL is accepted.
        type: str
        default: ''
      etcd_restore_version:
        description: The version of etcd in its image, if the image's tag does not have it.
        type: str
        default: ''
      etcd_restore_timeout_seconds:
        description: How long to wait for etcd, the kubelet and the API server in each step.
        type: int
        default: 300
      etcd_restore_data_dir:
        description:
          - The data directory of the member.
          - Defaults to C(cluster_etcd_data_dir), or else C(/var/lib/etcd).
        type: str
  stop:
    short_description: Stop the API server of this control plane
    description:
      - Run it on all control planes that answer, before C(nodes).
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      etcd_restore_cluster_id:
        description: The ID of the cluster, as confirmation. C(recover.yml) prints it. It is required.
        type: str
        default: ''
      etcd_restore_timeout_seconds:
        description: How long to wait for etcd, the kubelet and the API server in each step.
        type: int
        default: 300
  nodes:
    short_description: Restart the kubelet, kube-proxy and CoreDNS of a node
    description:
      - Run it on all nodes that answer, when all API servers are stopped. These programs have cached old data.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      etcd_restore_endpoint:
        description:
          - The control plane endpoint, C(host:port).
          - Defaults to C(cluster_control_plane_endpoint).
        type: str
  others:
    short_description: Stop the etcd member of this host, and rename its data
    description:
      - Run it on the other etcd hosts that answer. Later, C(site.yml) joins them again.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      etcd_restore_cluster_id:
        description: The ID of the cluster, as confirmation. C(recover.yml) prints it. It is required.
        type: str
        default: ''
      etcd_restore_data_dir:
        description:
          - The data directory of the member.
          - Defaults to C(cluster_etcd_data_dir), or else C(/var/lib/etcd).
        type: str
      etcd_restore_endpoints:
        description: Client URLs of more members to check for a quorum.
        type: list
        elements: str
        default: []
      etcd_restore_timeout_seconds:
        description: How long to wait for etcd, the kubelet and the API server in each step.
        type: int
        default: 300
  begin:
    short_description: Restore etcd on this host, as its only member
    description:
      - Run it on the host that has the data or the snapshot.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      etcd_restore_cluster_id:
        description: The ID of the cluster, as confirmation. C(recover.yml) prints it. It is required.
        type: str
        default: ''
      etcd_restore_source:
        description: V(data) restores the data of this host's member, and V(snapshot) the file O(etcd_restore_snapshot).
        type: str
        choices:
          - data
          - snapshot
        default: data
      etcd_restore_snapshot:
        description: The path of an unencrypted snapshot on this host, for O(etcd_restore_source=snapshot).
        type: str
        default: ''
      etcd_restore_endpoints:
        description: Client URLs of more members to check for a quorum.
        type: list
        elements: str
        default: []
      etcd_restore_node_name:
        description: The expected name of the member. By default, any name is accepted.
        type: str
        default: ''
      etcd_restore_peer_url:
        description: The expected peer URL of the member. By default, any URL is accepted.
        type: str
        default: ''
      etcd_restore_version:
        description: The version of etcd in its image, if the image's tag does not have it.
        type: str
        default: ''
      etcd_restore_timeout_seconds:
        description: How long to wait for etcd, the kubelet and the API server in each step.
        type: int
        default: 300
      etcd_restore_data_dir:
        description:
          - The data directory of the member.
          - Defaults to C(cluster_etcd_data_dir), or else C(/var/lib/etcd).
        type: str
  start:
    short_description: Start the API server of this control plane
    description:
      - Run it on the control planes with external etcd. With stacked etcd, C(site.yml) starts the other API servers.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      etcd_restore_timeout_seconds:
        description: How long to wait for etcd, the kubelet and the API server in each step.
        type: int
        default: 300
