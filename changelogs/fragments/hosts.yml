---
minor_changes:
  - site - downloads the programs for the architecture of each host, and repeats a failed download.
  - site - installs containerd from Docker's repository on the Red Hat family, and the kernel modules that version 10 lacks.
  - site - keeps NetworkManager away from the interfaces of Calico and Flannel.
  - site - only warns of a newer release of a supported system.
  - site - asks the servers for the files that new hosts need, and asks repositories with dnf, too.
  - upgrade - warns if CRI-O has another minor version than Kubernetes.
  - The module ``host_packages`` installs packages also if the lists of apt are empty, and waits ten minutes for its locks.
  - cni - the network ``bridge`` supports IPv6 and dual stack.
bugfixes:
  - site - refuses new hosts that send from a temporary IPv6 address, and accepts addresses from DHCPv6 beside a virtual IP.
  - virtual_ip - an IPv6 address with a prefix is not the source of connections, which etcd would refuse.
  - load_balancer - listens on IPv6 in an IPv6 cluster whose endpoint has a name.
  - site - accepts the kernel of the Red Hat family 9. It refuses new hosts with version 8, whose Python is too old.
  - site - check mode works with empty lists of apt, and with new repositories of dnf.
  - site - refuses a password for an IPv6 virtual IP, and a manifest of Cilium without a family of the pod subnet.
  - load_balancer - uses a folder that the Red Hat family has for the socket of HAProxy, and allows its ports in SELinux.
  - Modules reach an etcd member that listens on ``::1``.
  - preflight - keeps a default route from router advertisements when it turns on IPv6 forwarding.
  - cni - Flannel does not take the virtual IP for the address of its node. Where a node is also a load balancer, the
    pods of Flannel restart once.
  - cni - the service ``bridge-network`` accepts a CA without key identifiers also with Python 3.13. It restarts once.
  - kubernetes_packages - does not replace the CNI plugins that Calico installs.
  - container_runtime - installs ``container-selinux`` for CRI-O, and accepts the runtimes that its package defines.
