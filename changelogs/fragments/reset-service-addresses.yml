---
bugfixes:
  - reset.yml, remove_node.yml - the addresses that kube-vip announces for Services no longer stay on the interface of a host.
