---
minor_changes:
  - cluster_plan - the plan needs less processor time and memory for each host. Facts and messages grow in line with the hosts.
  - cluster_plan - an inventory with more than 1,000 hosts is refused. To go on, add ``TooManyHosts`` to ``cluster_kubeadm_ignore_preflight_errors``.
  - With more than 20 hosts, equal hosts share a line in plans, messages, summaries and the recap.
  - site.yml - hosts join in batches of 25, control planes first.
