---
minor_changes:
  - site.yml - ``cluster_expose_metrics`` opens the metrics of etcd, the scheduler, the controller manager and kube-proxy.
  - health.yml - the collection has alert rules for Prometheus.
