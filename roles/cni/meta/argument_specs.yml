---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/cni.py.
argument_specs:
  main:
    short_description: Prepare a node for the pod network
    description:
      - For V(bridge), installs a service that writes the CNI configuration, and adds routes to the pods of other
        nodes. The other networks run in pods, and need nothing on the node.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      cni_network:
        description:
          - The pod network.
          - Defaults to C(cluster_network), or else V(bridge).
        type: str
        choices:
          - bridge
          - calico
          - cilium
          - flannel
          - manifest
          - none
      cni_node_name:
        description:
          - The name of this node, the same as for the join.
          - Defaults to the host's name in the inventory, in lower case.
        type: str
      cni_endpoint:
        description:
          - The C(host:port) of the API for the service of V(bridge).
          - Defaults to C(cluster_control_plane_endpoint).
        type: str
      cni_manifests:
        description:
          - The manifests, which the controller reads. Each is a URL, a path relative to the inventory, or a mapping
            with C(source) and C(checksum). A checksum is C(sha256:) and 64 digits.
          - Defaults to C(cluster_network_manifests), or else a release of V(calico) or V(flannel). V(cilium) and
            V(manifest) have no default.
        type: list
        elements: raw
      cni_pod_subnet:
        description:
          - The pod subnet. The role sets it in the manifests of V(calico) and V(flannel). Those of V(cilium) and
            V(manifest) must already have it.
          - Defaults to C(cluster_pod_subnet), or else V(10.244.0.0/16).
        type: str
      cni_node_address:
        description: Whether V(flannel) and V(calico) use the address of each node. Otherwise they choose one, which
          can be a virtual IP.
        type: bool
        default: true
        version_added: 1.1.0
      cni_kubernetes_version:
        description:
          - The Kubernetes version, which selects the release of V(calico) or V(flannel).
          - Defaults to C(cluster_kubernetes_version).
        type: str
  cluster:
    short_description: Apply the objects of the pod network
    description:
      - Run it on one control plane of a running cluster. For V(bridge), it applies a ClusterRole with which kubelets
        can read all nodes. For the other networks, it applies their manifests.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      cni_network:
        description:
          - The pod network.
          - Defaults to C(cluster_network), or else V(bridge).
        type: str
        choices:
          - bridge
          - calico
          - cilium
          - flannel
          - manifest
          - none
      cni_manifests:
        description:
          - The manifests, which the controller reads. Each is a URL, a path relative to the inventory, or a mapping
            with C(source) and C(checksum). A checksum is C(sha256:) and 64 digits.
          - Defaults to C(cluster_network_manifests), or else a release of V(calico) or V(flannel). V(cilium) and
            V(manifest) have no default.
        type: list
        elements: raw
      cni_pod_subnet:
        description:
          - The pod subnet. The role sets it in the manifests of V(calico) and V(flannel). Those of V(cilium) and
            V(manifest) must already have it.
          - Defaults to C(cluster_pod_subnet), or else V(10.244.0.0/16).
        type: str
      cni_node_address:
        description: Whether V(flannel) and V(calico) use the address of each node. Otherwise they choose one, which
          can be a virtual IP.
        type: bool
        default: true
        version_added: 1.1.0
      cni_kubernetes_version:
        description:
          - The Kubernetes version, which selects the release of V(calico) or V(flannel).
          - Defaults to C(cluster_kubernetes_version).
        type: str
