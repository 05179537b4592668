---
minor_changes:
  - site - changes the mode of kube-proxy one node at a time, removes the rules of the former mode, and tries a Service on
    each node. A node that fails gets the former mode again. Nodes outside of the run now wait for a later one.
  - The module ``kube_proxy_mode`` does the steps of such a change.
bugfixes:
  - reset - removes kube-proxy's tables of nftables, and its sets of addresses.
