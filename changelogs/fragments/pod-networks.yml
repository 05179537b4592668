---
minor_changes:
  - >-
    site.yml - ``cluster_calico_mode`` chooses VXLAN, IP-in-IP or plain BGP for Calico, with the matching firewall
    ports. A running cluster keeps its mode.
  - >-
    site.yml - the pod network ``calico`` supports dual stack.
  - >-
    health.yml - the report names faults of the pod network as causes, and lists their effects under them. These faults
    are a closed tunnel port, a wrong node address, a refused token, a missing file and a full address pool.
  - >-
    health.yml - the report names a host that still has the virtual IP although another host has taken it over.
bugfixes:
  - >-
    reset.yml, remove_node.yml - the run removes Cilium's BPF programs, with which the next cluster on the host had no
    DNS. It also removes the mounts and IP sets of Calico and Cilium. The plan of ``site.yml`` warns of such programs on
    a new host (``FormerNetwork``).
  - >-
    reset.yml, remove_node.yml - the run keeps CNI configurations that belong to other programs, and that Cilium has
    renamed.
