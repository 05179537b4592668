---
minor_changes:
  - site - installs the release of containerd or CRI-O in ``cluster_container_runtime_version`` on new hosts. containerd comes from upstream's archive.
  - site - holds the package of CRI-O, and warns of nodes whose runtime has another version than the wanted one.
  - upgrade - upgrades the container runtime while a node is drained, also without a new Kubernetes. CRI-O follows the minor version of Kubernetes.
bugfixes:
  - upgrade - restarts static pods that run with a former certificate, such as kube-vip.
