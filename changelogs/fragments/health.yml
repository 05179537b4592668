---
minor_changes:
  - The playbook ``health`` reports whether a cluster works, also as JSON, HTML, JUnit and metrics for Prometheus.
  - recover - prints the findings of the health report, and replaces an etcd member whose data is damaged.
  - upgrade, reboot - refuse a drain after which pods could not start again, and wait for the workloads after each node.
  - upgrade - ends with a summary.
  - certificates - gives a kubelet a new client certificate if its file is lost.
bugfixes:
  - site - fails if the cluster has no scheduler, or if Services, the pod network or cluster DNS do not work.
  - upgrade - refuses changes by hand in the manifest of etcd, copies of manifests, and a control plane without its label.
  - recover - looks for the data of etcd in the folder that its pod mounts.
  - upgrade - does not restart etcd with a newer patch release if ``imageTag`` keeps it at its minor version.
  - site - refuses an existing etcd before 3.5.24 for Kubernetes 1.34.2 and later, as kubeadm does.
