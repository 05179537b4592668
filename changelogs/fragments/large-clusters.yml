---
bugfixes:
  - drain_plan - the plans of reboots, upgrades and removals no longer compare each pod with each node. With 1,000 nodes,
    that took minutes if most nodes were full, or if the pods selected a node pool.
  - reboot.yml, upgrade.yml, recover.yml - the time of their plans no longer grows with the square of the hosts, because each
    host no longer validates the list of all hosts.
