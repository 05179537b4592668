---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/bundle.py.
argument_specs:
  main:
    short_description: Download all that the inventory needs into the folder cluster_bundle
    description:
      - Runs on the controller, and contacts no host.
    version_added: 1.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      bundle_systems:
        description: The systems of the hosts, such as V(debian-12) or V(ubuntu-24.04). A download requires it.
        type: list
        elements: str
        default: []
      bundle_architectures:
        description: The architectures of the hosts.
        type: list
        elements: str
        default: []
      bundle_upgrade_from:
        description: The version that the cluster has now. All steps from it to the version of the inventory are
          included.
        type: str
        default: ''
      bundle_sources:
        description: By system, lines of a C(sources.list).
        type: dict
        default: {}
      bundle_push:
        description: Whether to also copy each image to the first mirror of its registry in C(cluster_registry_mirrors).
        type: bool
        default: false
      bundle_list:
        description:
          - The file to which C(artifacts.yml) writes the list as JSON.
          - Defaults to C(.artifacts.json) in the inventory's folder.
        type: path
