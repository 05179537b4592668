---
minor_changes:
  - The playbook ``health`` reports whether a cluster works, also as JSON, HTML, JUnit and metrics for Prometheus.
  - recover - prints the findings of the health report, and replaces an etcd member whose data is damaged.
  - upgrade, reboot - refuse a drain after which pods could not start again, and wait for the workloads after each node.
  - upgrade - ends with a summary.
  - certificates - gives a kubelet a new client certificate if its file is lost.
  - site - applies flags and the data folder of a stacked etcd, and ``cluster_node_kubelet_configuration``, to a running cluster.
  - site - refuses changed settings that would undo a change by hand. Ignore ``ChangedByHand`` to undo it.
  - recover - repairs lost kubelet certificates, missing ConfigMaps of kubeadm and changed sysctls.
  - recover - can go back to a snapshot while etcd is healthy.
  - remove_node, certificates - refuse what would stop them before the first change. A removal waits for the evicted workloads.
  - compact - shows what a task waits for after 30 seconds.
bugfixes:
  - upgrade - refuses to undo settings that only one kubelet has, and changed values of kubeadm's own flags.
  - site - fails if the cluster has no scheduler, or if Services, the pod network or cluster DNS do not work.
  - upgrade - refuses changes by hand in the manifest of etcd, copies of manifests, and a control plane without its label.
  - recover - looks for the data of etcd in the folder that its pod mounts.
  - upgrade - does not restart etcd with a newer patch release if ``imageTag`` keeps it at its minor version.
  - site - refuses an existing etcd before 3.5.24 for Kubernetes 1.34.2 and later, as kubeadm does.
