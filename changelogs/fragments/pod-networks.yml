---
minor_changes:
  - >-
    cni role - ``cluster_calico_mode`` chooses VXLAN, IP-in-IP or plain BGP for Calico, with the matching firewall ports.
    Calico supports dual stack. A running cluster keeps its mode.
  - >-
    health.yml - the report names a closed tunnel port, a wrong node address, a refused token, a missing file and a full address
    pool of the pod network, and folds their effects under them. It also names a stale holder of the virtual IP.
bugfixes:
  - >-
    reset.yml, remove_node.yml - remove Cilium's BPF programs, with which the next cluster on the host had no DNS, and the mounts
    and IP sets of Calico and Cilium. The plan warns of such programs on a new host (``FormerNetwork``).
  - reset.yml, remove_node.yml - keep the CNI configurations of other programs that Cilium has renamed.
