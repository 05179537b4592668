---
argument_specs:
  main:
    short_description: The old name of the role recover
    description:
      - Deprecated. Use the entry point C(main) of the role C(kubeadm.ha.recover).
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      recovery_control_plane:
        description: See C(recover_control_plane).
        type: list
        elements: str
        required: true
      recovery_workers:
        description: See C(recover_workers).
        type: list
        elements: str
        required: true
      recovery_load_balancers:
        description: See C(recover_load_balancers).
        type: list
        elements: str
        required: true
      recovery_variables:
        description: C(cluster_*) variables by name, for all hosts. Set them in the inventory instead.
        type: dict
        required: true
      recovery_observation:
        description: See C(recover_observation).
        type: str
        required: true
      recovery_looked_since:
        description: See C(recover_looked_since).
        type: float
        required: true
      recovery_etcd:
        description: See C(recover_etcd).
        type: list
        elements: str
        default: []
      recovery_network_objects:
        description: See C(recover_network_objects).
        type: list
        elements: str
        default: []
      recovery_external_etcd:
        description: V(true) plans for external etcd. Set C(cluster_etcd_topology) instead.
        type: bool
        default: false
      recovery_skip_phases:
        description: Phases that kubeadm init skips. Set C(cluster_kubeadm_skip_phases) instead.
        type: list
        elements: str
        default: []
      recovery_apply:
        description: See C(recover_apply).
        type: bool
        default: false
      recovery_confirm:
        description: See C(recover_confirm).
        type: str
        default: ""
      recovery_snapshot:
        description: See C(recover_snapshot).
        type: str
        default: ""
      recovery_private_key:
        description: See C(recover_private_key).
        type: str
        default: ""
      recovery_survivor:
        description: See C(recover_survivor).
        type: str
        default: ""
      recovery_forget:
        description: See C(recover_forget).
        type: list
        elements: str
        default: []
  etcd:
    short_description: The old name of the role recover
    description:
      - Deprecated. Use the entry point C(members) of the role C(kubeadm.ha.recover).
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options: {}
  nodes:
    short_description: The old name of the role recover
    description:
      - Deprecated. Use the entry point C(nodes) of the role C(kubeadm.ha.recover).
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options: {}
  wipe:
    short_description: The old name of the role recover
    description:
      - Deprecated. Use the entry point C(wipe) of the role C(kubeadm.ha.recover).
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options: {}
