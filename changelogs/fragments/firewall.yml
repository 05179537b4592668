---
minor_changes:
  - "site - with ``cluster_firewall: open``, opens the needed ports in firewalld or ufw. A reset closes them."
  - The module ``host_firewall`` opens firewalld or ufw for a cluster.
bugfixes:
  - site - refuses a new host whose firewall surely blocks what the cluster needs, before it changes any host. To ignore
    this, add ``Firewalld`` to ``cluster_kubeadm_ignore_preflight_errors``.
  - cni - the service ``bridge-network`` restores its rule for masquerading within ten seconds. A reload of firewalld
    can remove it.
