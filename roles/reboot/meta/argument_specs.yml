---
argument_specs:
  main:
    short_description: Plan the reboots of a cluster's hosts
    description:
      - Finds out which hosts need a reboot, and prints the plan or all errors. Changes nothing.
      - Sets the variable C(reboot_made). Adds hosts to the groups C(reboot_one_by_one), C(reboot_workers) and
        C(reboot_end), which the plays of C(reboot.yml) select.
      - Needs the result of the entry point C(look) of the role C(kubeadm.ha.cluster_plan).
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      reboot_control_plane:
        description: Inventory names of the control planes.
        type: list
        elements: str
        required: true
      reboot_workers:
        description: Inventory names of the workers.
        type: list
        elements: str
        required: true
      reboot_load_balancers:
        description: Inventory names of the load balancers.
        type: list
        elements: str
        required: true
      reboot_etcd:
        description: Inventory names of the hosts of an external etcd.
        type: list
        elements: str
        default: []
      reboot_observation:
        description: Name of the variable in which each host has the result of C(kubeadm.ha.node_info).
        type: str
        required: true
      reboot_outside:
        description: Results of C(kubeadm.ha.node_info) for hosts that C(--limit) leaves out.
        type: list
        elements: dict
        default: []
      reboot_force:
        description: Whether to reboot all hosts of the run, also those that do not need it.
        type: bool
        default: false
      reboot_update:
        description:
          - Whether to install the updates of the system's packages before the reboot. This includes containerd, within its major
            version, and runc. Packages on hold, of Kubernetes, of CRI-O and of Docker stay as they are.
        type: bool
        default: false
      reboot_batch:
        description: How many workers are rebooted at once, a number or a percentage such as V(20%).
        type: str
        default: "1"
      reboot_max_nodes:
        description: After how many hosts the run ends, so that the next run continues. Empty for all of them.
        type: str
        default: ""
        version_added: 1.1.0
      reboot_include_load_balancers:
        description: Whether to also reboot the hosts that are only load balancers, the holder of the virtual IP last.
        type: bool
        default: true
        version_added: 1.1.0
      reboot_timeout_seconds:
        description: How long to wait until a host is up again.
        type: int
        default: 600
  host:
    short_description: Update the packages of this host, and reboot it
    description:
      - Waits until the other etcd members have a quorum, if this host has a member.
      - Run the entry point C(main) and drain the node before.
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      reboot_timeout_seconds:
        description: How long to wait until a host is up again.
        type: int
        default: 600
