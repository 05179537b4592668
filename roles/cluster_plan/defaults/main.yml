---
cluster_plan_etcd: []
cluster_plan_outside_timeout_seconds: 5 # they are asked one after the other, and a dead one costs all of it

# Deprecated.
cluster_plan_variables: {}
cluster_plan_labels: {}
cluster_plan_taints: {}
cluster_plan_schedulable: {}
cluster_plan_external_etcd: false
cluster_plan_skip_phases: []
