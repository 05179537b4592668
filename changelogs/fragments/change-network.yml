---
major_changes:
  - change_network - the new playbook moves a running cluster from ``bridge`` or Flannel to Calico or Cilium, from Calico to Cilium, and from Calico's IP-in-IP or BGP to VXLAN.
minor_changes:
  - recover - a restore removes a pod network from the nodes that its snapshot does not have.
  - helm_release - ``force`` also uninstalls a pod network.
