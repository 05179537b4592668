---
minor_changes:
  - site.yml - ``cluster_manifests`` applies files, folders, URLs and objects of the inventory after the charts.
  - site.yml - a chart or a manifest with ``early`` comes before all other charts, as a cloud controller manager needs.
  - site.yml - a chart or a manifest with ``once`` is installed, and then left to a tool such as Argo CD or Flux.
