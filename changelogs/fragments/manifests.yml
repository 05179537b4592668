---
minor_changes:
  - >-
    site.yml - ``cluster_manifests`` applies Kubernetes manifests after the charts. They can be files, folders, URLs, or
    objects in the inventory.
  - >-
    site.yml - a chart or a manifest with ``early: true`` comes before all other charts, as a cloud controller manager
    needs.
  - >-
    site.yml - a chart or a manifest with ``once: true`` is installed, and then left to a tool such as Argo CD or Flux.
