---
argument_specs:
  main:
    short_description: Report whether a cluster works
    description:
      - Prints the findings, writes the files of the report, and then fails according to C(health_fail_on).
      - Needs the result of the entry point C(look) of the role C(kubeadm.ha.cluster_plan).
    version_added: 1.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      health_control_plane:
        description: The control planes.
        type: list
        elements: str
        required: true
      health_workers:
        description: The workers.
        type: list
        elements: str
        required: true
      health_load_balancers:
        description: The load balancers.
        type: list
        elements: str
        required: true
      health_etcd:
        description: The etcd hosts; empty with stacked etcd.
        type: list
        elements: str
        default: []
      health_observation:
        description: The name of the variable with the result of M(kubeadm.ha.node_info) on each host.
        type: str
        required: true
      health_outside:
        description: Results of M(kubeadm.ha.node_info) for hosts outside of the play, each with the host as C(item).
        type: list
        elements: dict
        default: []
      health_looked_since:
        description: The start of the check, in seconds since the epoch.
        type: float
        required: true
      health_directory:
        description: A folder on the controller for the files of the report. Without one, the role only prints it.
        type: str
        default: ""
      health_bundle:
        description: Whether to also write an archive with logs and configurations into C(health_directory).
        type: bool
        default: false
      health_probe_pods:
        description: Whether to start a small pod on each node, and to send requests from it. Not in check mode.
        type: bool
        default: false
        version_added: 1.1.0
      health_fail_on:
        description:
          - With V(fail), the role fails if a check has failed or could not be done. With V(warn), it also fails after a
            warning. With V(never), no finding fails it.
        type: str
        default: fail
      health_waivers:
        description: By code, the reason to accept its findings.
        type: dict
        default: {}
      health_snapshot_directory:
        description: The folder with the snapshots on the controller. Without one, their age is not checked.
        type: str
        default: ""
