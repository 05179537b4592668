---
breaking_changes:
  - >-
    A new cluster with the pod network ``bridge`` or ``flannel`` enforces NetworkPolicy objects with kube-router. The
    controller and one control plane then download Helm, and all nodes pull ``docker.io/cloudnativelabs/kube-router``.
    Without internet access, set ``cluster_helm_url`` and a mirror for ``docker.io``, or run ``bundle.yml`` again.
    ``cluster_network_policy: false`` builds a cluster as before.
  - >-
    ``health.yml`` fails if the pod network ignores existing NetworkPolicy objects. Set ``cluster_network_policy`` to
    ``true`` and run ``site.yml``, or set it to ``false``.
  - >-
    ``upgrade.yml`` brings kube-router to a running cluster with ``bridge`` or ``flannel``. If NetworkPolicy objects exist
    there, set ``cluster_network_policy`` to ``true`` or ``false`` first.
  - >-
    With ``bridge``, kube-router holds the traffic of a new pod until the pod has its rules. Before, its first connections
    passed every policy. A DNS lookup directly at its start can now take five seconds.
    A running kube-router gets this with the next change of its values. To turn it off, add
    ``--netpol-default-deny=false`` to its value ``extraArgs``.
bugfixes:
  - >-
    Cilium's preset sets ``envoy.xdsMode: split``, because 1.20.0 can loop without end in the mode ``ads``. A running
    cluster gets it from ``upgrade.yml -e upgrade_network=true``, or with the next change of the chart.
  - An upgrade of Cilium replaces the agent and Envoy of a node together. Before, all pods of Envoy came first.
  - During an upgrade of Calico, former agents keep their permissions, so that they can restart.
  - >-
    The plans refuse Calico 3.32 while AdminNetworkPolicy or BaselineAdminNetworkPolicy objects exist, because it does
    not enforce them. ``health.yml`` fails if a cluster has both already.
  - The plans refuse Calico 3.31 and later for a processor without x86-64-v2.
