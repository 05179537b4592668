---
minor_changes:
  - >-
    A wait, a drain or a chart that fails first names the pods that it waited for, with their events and last log lines
    (``AwaitedPod``). The wait for Ready nodes ends early if the pod network can never start.
  - site.yml - a build writes the administrator's kubeconfig as soon as the API answers.
bugfixes:
  - >-
    health.yml - the report names the pods of the pod network on nodes that are not Ready for lack of it. Neither the report
    nor a run warns of a critical pod that is only starting.
  - site.yml - a build that continues after a failure of the pod network spreads the pods of cluster DNS.
  - >-
    site.yml - the note on Calico and kube-proxy's mode ``nftables`` depends on Calico's release, and new clusters get it, too.
    With Calico 3.32, a change of the mode waits for calico-node before it tries a node.
  - remove_node.yml - with two nodes, the run no longer waits for a second pod of Cilium's operator.
