---
major_changes:
  - The presets ``cluster_network_policy``, ``cluster_storage`` and ``cluster_gateway`` enforce network policies with
    kube-router, give a StorageClass with local-path-provisioner, and serve Gateway API and Ingress with Traefik.
    ``inventories/sites/production.yml`` combines them with the hardened profile and backups.
minor_changes:
  - helm_release - the option ``force`` upgrades a release that has not changed, to create its deleted objects again.
