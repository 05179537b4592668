---
minor_changes:
  - site.yml - a new or removed worker no longer makes the run prepare and probe all other hosts again. A new control plane
    leaves the workers alone, too. Hosts with ``cluster_hosts_entries`` still get the new addresses.
  - upgrade.yml - the next ``site.yml`` does not prepare and probe the upgraded hosts again. The module ``host_prepared`` has the
    option ``upgraded`` for this.
