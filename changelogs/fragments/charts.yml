---
major_changes:
  - site.yml - ``cluster_charts`` installs Helm charts. Presets install Cilium, metrics-server and MetalLB.
  - bundle.yml - downloads all that an inventory needs. With ``cluster_bundle``, hosts need no server. ``artifacts.yml`` prints the list.
minor_changes:
  - health.yml - reports failed and missing releases of Helm.
bugfixes:
  - cni - Flannel and Calico use the address of each node. Their pods restart once for this. ``cni_node_address=false`` keeps their own choice.
  - site.yml - keeps the release of Calico after an upgrade of Kubernetes, and warns instead.
