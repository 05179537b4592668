---
major_changes:
  - health - reports nodes that cannot start or end pods. With ``health_probe_pods``, it runs a pod on each node.
  - upgrade, reboot, remove_node - the plan asks the API what the drains would do, and names data that is lost or left behind.
  - upgrade, reboot, remove_node - run your task files ``cluster_hook_before_drain`` and ``cluster_hook_after_node``.
minor_changes:
  - playbooks - each node that a run has joined, restored or restarted has to run a pod before the run goes on.
  - health - reports what a node has used up, different MTUs, zones with etcd's quorum, changes that wait for a restart, and
    the faults that ``plan.yml`` finds. A cluster that passed can get new warnings.
  - upgrade, reboot - a batch stays within one zone. ``upgrade_max_nodes`` and ``reboot_max_nodes`` end a run early.
  - reboot - with ``reboot_include_load_balancers``, also updates and reboots the load balancers.
  - upgrade - asks the new binaries about flags and feature gates, and names requested APIs that the new version lacks.
  - upgrade - keeps changes by hand of CoreDNS and kube-proxy, and prints the patch that keeps those of static pods.
  - node_drain - waits until volumes are detached, and does not wait for pods that are past their grace period.
