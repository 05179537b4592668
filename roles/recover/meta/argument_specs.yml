---
argument_specs:
  main:
    short_description: Diagnose a cluster
    description:
      - Prints the problems of the cluster and the actions of the repair. Changes nothing.
      - Sets the variable C(recover_made). Adds hosts to groups such as C(recover_members), which the plays of
        C(recover.yml) select, and to C(cluster_dead), which C(site.yml) leaves out.
      - Needs the result of the entry point C(look) of the role C(kubeadm.ha.cluster_plan).
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      recover_control_plane:
        description: The control planes.
        type: list
        elements: str
        required: true
      recover_workers:
        description: The workers.
        type: list
        elements: str
        required: true
      recover_load_balancers:
        description: The load balancers.
        type: list
        elements: str
        required: true
      recover_observation:
        description: The name of the variable with the result of M(kubeadm.ha.node_info) on each host.
        type: str
        required: true
      recover_looked_since:
        description: The start of the check, in seconds since the epoch.
        type: float
        required: true
      recover_etcd:
        description: The etcd hosts; empty with stacked etcd.
        type: list
        elements: str
        default: []
      recover_network_objects:
        description: The names of the objects in the manifests of the pod network.
        type: list
        elements: str
        default: []
      recover_apply:
        description:
          - Whether to repair the cluster.
          - Otherwise, all hosts are in the group C(cluster_dead), so that nothing changes.
        type: bool
        default: false
      recover_confirm:
        description: The confirmation of a restore, as the diagnosis prints it.
        type: str
        default: ""
      recover_snapshot:
        description: A snapshot from which to restore etcd. By default, the remaining data of a member is used.
        type: str
        default: ""
      recover_private_key:
        description:
          - The private key for an encrypted snapshot. Both files are on the controller.
          - Without it, the snapshot is not encrypted, and is on the host that restores etcd.
        type: str
        default: ""
      recover_survivor:
        description: The host on which to restore etcd. By default, this is the one with the latest data.
        type: str
        default: ""
      recover_forget:
        description:
          - Names of dead members and nodes to remove, although the inventory does not have them.
          - A list, or text with commas.
        type: raw # a list cannot be null, as a blank answer in AWX is
        default: []
  members:
    short_description: Remove lost etcd members
    description:
      - Runs on the host in the group C(recover_members). Takes a snapshot first. Checks the quorum before each removal.
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options: {}
  nodes:
    short_description: Delete lost nodes
    description:
      - Runs on the control plane in the group C(recover_nodes).
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options: {}
  wipe:
    short_description: Rename the data of a lost etcd member
    description:
      - Runs on the hosts in the group C(recover_wipe). They stay nodes, and join etcd again.
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options: {}
