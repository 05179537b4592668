---
minor_changes:
  - >-
    If a wait, a drain or a chart fails, the error names the pods that the run waited for, with their events and last
    log lines (``AwaitedPod``). The waits for Ready nodes and for a chart end early if their pods can never start.
  - >-
    site.yml - a build writes the administrator's kubeconfig as soon as the API answers, so ``kubectl`` works after a
    failed build. A restore does the same if the file is missing.
  - >-
    site.yml - the build warns at once if an etcd host cannot pull etcd's image.
bugfixes:
  - >-
    health.yml - if a node is not Ready because its pod network does not run, the report names the pods of that network.
  - >-
    The health report and the playbooks no longer warn of a critical pod that is only starting.
  - >-
    site.yml - a build that continues after a failure of the pod network spreads the pods of cluster DNS over the nodes.
  - >-
    site.yml - the plan's advice for Calico with kube-proxy's mode ``nftables`` fits the release of Calico, and also
    appears for new clusters. With Calico 3.32, a change of kube-proxy's mode waits for calico-node before it tests a
    node.
  - >-
    remove_node.yml - in a cluster of two nodes, the run no longer waits for a second pod of Cilium's operator.
