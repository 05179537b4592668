---
minor_changes:
  - site.yml - ``cluster_coredns`` sets the forwarders, further zones, replicas and resources of CoreDNS.
