---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/node_labels.py.
argument_specs:
  main:
    short_description: Set labels and taints of nodes
    description:
      - Runs on one control plane, for all nodes. Sets labels and taints, and removes those that it has set earlier
        and that are no longer in the variables. It keeps those of others.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      node_labels_nodes:
        description: The nodes, each with C(name), and optionally C(labels), C(taints) and C(schedulable). The role
          does not change others.
        type: list
        elements: dict
        required: true
        options:
          name:
            description: The node's name.
            type: str
            required: true
          labels:
            description: Its labels, by key.
            type: dict
          taints:
            description: Its taints, each with C(key), C(effect) and an optional C(value).
            type: list
            elements: dict
          schedulable:
            description: Whether workloads may run on this control plane. The role removes the taint that kubeadm
              has set. If this is false again later, the role restores the taint.
            type: bool
      node_labels_timeout_seconds:
        description: How long to wait for a node that has just joined.
        type: int
        default: 60
