---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/etcd_maintenance.py.
argument_specs:
  main:
    short_description: Defragment etcd, and end a lack of space
    description:
      - Prints the size of each member's database, and the plan or all errors. Then it defragments one member after
        the other, the leader last.
      - Run it on all control planes. It uses the first one that reaches etcd.
      - The result of the module C(kubeadm.ha.etcd_maintenance) is in the variable C(etcd_maintenance_made).
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      etcd_maintenance_force:
        description: Whether to defragment all members, also those with little free space.
        type: bool
        default: false
      etcd_maintenance_timeout_seconds:
        description: How long to wait for the defragmentation of one member, and for another run.
        type: int
        default: 600
