---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/encryption.py.
argument_specs:
  main:
    short_description: Show encryption at rest, rotate its key, or turn it off
    description:
      - Prints the keys of each control plane, and how many Secrets in etcd have each key. Then it does the stages
        that are left. Every API server confirms a stage before the next one begins.
      - Run it on all control planes, with C(any_errors_fatal). It reads C(cluster_encryption) from the inventory.
    version_added: 1.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      encryption_action:
        description: V(show) changes nothing. V(rotate) replaces the key, or finishes an interrupted change. V(disable)
          decrypts all Secrets. V(rewrite) gives all Secrets the present key.
        type: str
        choices:
          - show
          - rotate
          - rewrite
          - disable
        default: show
