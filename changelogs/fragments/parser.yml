---
bugfixes:
  - >-
    Static pods, kubeconfigs, the kubelet's files and kubeadm's ConfigMaps are read with PyYAML on the hosts. Comments,
    flow style, JSON and further containers no longer hide a flag or change a path. A host without PyYAML gets the
    controller's copy in ``/run``, so no package is needed.
  - A manifest of a control plane pod that is not a valid Pod stops the run before any change (``MalformedFile``).
  - The current context of a kubeconfig selects its cluster and its user. ``admin.conf`` can name its certificates by path.
  - The kubelet's environment files are read with all quotes and continued lines that systemd accepts.
  - A zone of ``cluster_coredns`` that shares its server block with other zones no longer gets a second block.
  - >-
    ``site.yml`` and ``recover.yml`` keep resources, environment variables and other changes by hand when they write a
    static pod again.
breaking_changes:
  - >-
    ``upgrade.yml`` refuses to undo any change by hand in a static pod of a control plane. It only warned of most. Add the
    printed patch to ``cluster_patches``, or ``ChangedByHand`` to ``cluster_kubeadm_ignore_preflight_errors``.
