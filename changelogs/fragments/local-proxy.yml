---
minor_changes:
  - "site - with ``cluster_load_balancer: local``, each node reaches the API through its own HAProxy. This needs no load balancer and no virtual IP."
  - site - in this mode, ``cluster_external_endpoint`` names the API for clients outside of the cluster.
  - The role and the module ``local_proxy`` run this proxy on a node. The lookup ``endpoint`` returns the control plane endpoint with its default.
