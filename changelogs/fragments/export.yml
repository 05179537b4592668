---
minor_changes:
  - The playbook ``export.yml`` writes the inventory of a running cluster to ``export_path``, with the modules ``export_info`` and ``export_inventory``.
  - site - takes over a cluster of kubespray with ``take_over_confirm``, without a drain. The module ``kubelet_take_over`` moves one kubelet.
  - site - refuses new nodes while kube-proxy uses kubespray's proxy at 127.0.0.1:6443, because Services would not work on them.
  - site - a value in ``cluster_node_kubelet_configuration`` that the kubelet already has is no longer among the changed settings. The plan names it separately.
