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
