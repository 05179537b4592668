---
minor_changes:
  - export.yml - the report names the releases of Helm that runs have installed, because the exported inventory lacks them.
bugfixes:
  - export.yml - the report no longer calls Debian's idle ``haproxy.service`` unmanaged on nodes with a node-local load balancer.
