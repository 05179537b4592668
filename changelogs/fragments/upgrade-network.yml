---
minor_changes:
  - >-
    upgrade.yml - with ``upgrade_network``, the run upgrades Calico, Cilium and kube-vip, one node at a time. It checks
    the traffic of pods after each node.
  - >-
    virtual_ip - kube-vip has a Lease of seven seconds instead of ten. A running cluster gets the shorter Lease with its
    next upgrade.
  - >-
    virtual_ip - a changed ``virtual_ip_image`` goes to one host at a time. If kube-vip does not run with it, the run
    restores the former image.
