---
minor_changes:
  - node_info, cluster_health, reboot_info - a host compiles only the code that it needs, which shortens each run.
  - health, reboot, upgrade - the report and the plans start fewer processes for each host, so large clusters need less time on the controller.
