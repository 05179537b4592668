---
minor_changes:
  - >-
    site.yml - with ``cluster_expose_metrics``, other hosts can read the metrics of etcd, the scheduler, the controller
    manager and kube-proxy.
  - >-
    The collection has alert rules for Prometheus. ``docs/operations/monitoring.md`` describes them.
