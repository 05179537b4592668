---
release_summary: The first release builds and operates highly available Kubernetes clusters with kubeadm.
major_changes:
  - site - builds a cluster, adds hosts to it, and applies changed settings of hosts and of Kubernetes. The control planes
    run etcd, or etcd has its own hosts.
  - site - takes over clusters that were created with kubeadm.
  - plan - shows what ``site`` would do, and why.
  - upgrade - upgrades a cluster, also over several minor versions in one run. First restarts etcd with a newer patch
    release if its next minor version needs that.
  - reboot - reboots the hosts that need it, one after the other.
  - remove_node - removes a host from the cluster, dead or alive.
  - recover - diagnoses a cluster and repairs it, also after a lost quorum of etcd.
  - snapshot, open_snapshot, rehearse_restore - take encrypted snapshots of a cluster, open them, and test them beside the
    running cluster.
  - certificates - lists all certificates and renews them, also after they have expired. Replaces the cluster's CA while
    the cluster serves.
  - etcd_maintenance - defragments etcd, one member after the other.
  - reset - removes a cluster from its hosts.
  - extensions/patterns - creates job templates, surveys, workflows and schedules for all playbooks in AWX.
  - inventories/vagrant - creates machines with Vagrant, to try a cluster on one computer.
