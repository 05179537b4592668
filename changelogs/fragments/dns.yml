---
minor_changes:
  - site.yml - ``cluster_coredns`` sets the forwarders, further zones, replicas and resources of CoreDNS.
  - site.yml - ``cluster_dns_cache`` installs NodeLocal DNSCache. A reset removes its interface and its rules.
