---
minor_changes:
  - >-
    site.yml - if you remove a flag, a volume, a patch, or a field of the kubelet or of kube-proxy from the inventory,
    the run removes it from the cluster. Settings that earlier releases or other tools have applied stay, unless
    ``cluster_removed_settings`` lists them.
breaking_changes:
  - >-
    A setting of Kubernetes that this release has applied leaves the cluster when a later run of ``site.yml`` lacks it.
    So keep lasting settings in the inventory, and do not pass them with ``-e``.
