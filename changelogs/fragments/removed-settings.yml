---
minor_changes:
  - >-
    site.yml - a flag, a volume, a patch, or a field of the kubelet or of kube-proxy that a run of this release has set leaves the
    cluster when it leaves the inventory. So keep lasting settings in the inventory, and do not pass them with ``-e``.
    Settings of earlier releases and of other tools stay, unless ``cluster_removed_settings`` lists them.
