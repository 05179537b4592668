---
argument_specs:
  main:
    short_description: Plan the upgrade of a cluster
    description:
      - Compares all hosts with C(cluster_kubernetes_version), and prints the plan or all errors. Changes nothing.
      - Sets the variable C(upgrade_made). Adds hosts to groups such as C(upgrade_workers), which the plays of
        C(upgrade.yml) select.
      - Needs the result of the entry point C(look) of the role C(kubeadm.ha.cluster_plan).
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      upgrade_control_plane:
        description: Inventory names of the control planes.
        type: list
        elements: str
        required: true
      upgrade_workers:
        description: Inventory names of the workers.
        type: list
        elements: str
        required: true
      upgrade_load_balancers:
        description: Inventory names of the load balancers.
        type: list
        elements: str
        required: true
      upgrade_etcd:
        description: Inventory names of the hosts of an external etcd.
        type: list
        elements: str
        default: []
      upgrade_observation:
        description: Name of the variable in which each host has the result of C(kubeadm.ha.node_info).
        type: str
        required: true
      upgrade_outside:
        description: Results of C(kubeadm.ha.node_info) for hosts that C(--limit) leaves out.
        type: list
        elements: dict
        default: []
      upgrade_release_url:
        description:
          - Where C(stable-1.x.txt) names the newest release of a minor version.
          - Defaults to C(cluster_release_url), or to V(https://dl.k8s.io/release).
        type: str
      upgrade_versions:
        description:
          - Patch releases of the minor versions between the present one and the target, such as V([1.35.6]). For a
            missing one, the role uses the newest release on the download server.
        type: list
        elements: str
        default: []
      upgrade_batch:
        description: How many workers are upgraded at once, a number or a percentage such as V(20%).
        type: str
        default: "1"
      upgrade_max_nodes:
        description: After how many hosts the run ends, so that the next run continues. Empty for all of them.
        type: str
        default: ""
        version_added: 1.1.0
      upgrade_network:
        description: Whether to upgrade Calico, Cilium and kube-vip, too.
        type: bool
        default: false
        version_added: 1.2.0
      upgrade_etcd_image:
        description:
          - The image with which etcd members restart if they are too old for the next minor version of etcd. Its tag is
            the version of etcd, such as V(registry.example.com/etcd:v3.5.26).
          - By default, that of etcd's own releases in C(quay.io/coreos/etcd).
        type: str
        default: ""
