---
argument_specs:
  main:
    short_description: Decide what each host needs, and why
    description:
      - Checks the cluster's variables, collects information about all hosts, and prints the plan. Changes nothing.
      - If there are errors, reports all of them at once and fails.
      - Sets the variable C(cluster_plan_made). Adds hosts to groups such as C(plan_initialise), which the plays of
        C(site.yml) select.
      - Checks all variables in C(docs/variables.md) before it contacts any host. Unknown names, undefined names in
        templates and invalid values are errors.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      cluster_plan_control_plane:
        description: Inventory names of the hosts that should be control planes, also those outside this run.
        type: list
        elements: str
        required: true
      cluster_plan_workers:
        description: Inventory names of the hosts that should be workers, also those outside this run.
        type: list
        elements: str
        required: true
      cluster_plan_load_balancers:
        description:
          - Inventory names of all load balancers, also those outside this run.
        type: list
        elements: str
        required: true
      cluster_plan_etcd:
        description:
          - Inventory names of all etcd hosts, also those outside this run. Empty with stacked etcd, or if etcd is not
            in the inventory.
        type: list
        elements: str
        default: []
      cluster_plan_outside_timeout_seconds:
        description:
          - How long to wait for an SSH connection to a host outside this run. After this time, the host counts as down.
        type: int
        default: 5
      cluster_plan_variables:
        description:
          - Deprecated. C(cluster_*) variables by name, for all hosts. Set them in the inventory instead.
        type: dict
        default: {}
      cluster_plan_labels:
        description:
          - Deprecated. Labels by host. Set C(cluster_node_labels) instead.
        type: dict
        default: {}
      cluster_plan_taints:
        description:
          - Deprecated. Taints by host. Set C(cluster_node_taints) instead.
        type: dict
        default: {}
      cluster_plan_schedulable:
        description:
          - Deprecated. Whether a control plane accepts workloads, by host.
            Set C(cluster_control_plane_schedulable) instead.
        type: dict
        default: {}
      cluster_plan_external_etcd:
        description:
          - Deprecated. V(true) plans for external etcd. Set C(cluster_etcd_topology) instead.
        type: bool
        default: false
      cluster_plan_skip_phases:
        description:
          - Deprecated. Phases that kubeadm init skips. Set C(cluster_kubeadm_skip_phases) instead.
        type: list
        elements: str
        default: []
  look:
    short_description: Collect information about all hosts
    description:
      - Checks the cluster's variables and collects information about all hosts. Playbooks with another plan use it,
        such as C(upgrade.yml).
      - Sets the variables C(cluster_plan_check) and, for each host, C(__cluster_plan_observation). Pass the name of the
        second one to the next role.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      cluster_plan_control_plane:
        description: Inventory names of the hosts that should be control planes, also those outside this run.
        type: list
        elements: str
        required: true
      cluster_plan_workers:
        description: Inventory names of the hosts that should be workers, also those outside this run.
        type: list
        elements: str
        required: true
      cluster_plan_load_balancers:
        description:
          - Inventory names of all load balancers, also those outside this run.
        type: list
        elements: str
        required: true
      cluster_plan_etcd:
        description:
          - Inventory names of all etcd hosts, also those outside this run. Empty with stacked etcd, or if etcd is not
            in the inventory.
        type: list
        elements: str
        default: []
      cluster_plan_outside_timeout_seconds:
        description:
          - How long to wait for an SSH connection to a host outside this run. After this time, the host counts as down.
        type: int
        default: 5
      cluster_plan_variables:
        description:
          - Deprecated. C(cluster_*) variables by name, for all hosts. Set them in the inventory instead.
        type: dict
        default: {}
      cluster_plan_labels:
        description:
          - Deprecated. Labels by host. Set C(cluster_node_labels) instead.
        type: dict
        default: {}
      cluster_plan_taints:
        description:
          - Deprecated. Taints by host. Set C(cluster_node_taints) instead.
        type: dict
        default: {}
      cluster_plan_schedulable:
        description:
          - Deprecated. Whether a control plane accepts workloads, by host.
            Set C(cluster_control_plane_schedulable) instead.
        type: dict
        default: {}
