---
major_changes:
  - replace - the new playbook replaces healthy hosts one after the other, by spare machines or with the hook ``cluster_hook_reinstall``.
minor_changes:
  - remove_node - ``remove_node_name`` takes several names. The list ``removals`` of ``remove_node_result`` has the result for each host.
  - remove_node - gives the last key of etcd's CA to another etcd host, instead of refusing. The host that stays also gets older local backups.
  - drain_plan - the operation ``replace``, with the return value ``lost_data``.
