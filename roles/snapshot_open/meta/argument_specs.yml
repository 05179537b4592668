---
argument_specs:
  main:
    short_description: The old name of the role open_snapshot
    description:
      - Deprecated. Use the entry point C(main) of the role C(kubeadm.ha.open_snapshot).
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      snapshot_open_file:
        description: See C(open_snapshot_file).
        type: path
        default: ""
      snapshot_open_private_key:
        description: See C(open_snapshot_private_key).
        type: path
        default: ""
      snapshot_open_passphrase_secret:
        description: See C(open_snapshot_passphrase_secret).
        type: str
        default: ""
        no_log: true
      snapshot_open_dest:
        description: See C(open_snapshot_dest).
        type: path
        default: /var/backups/kubeadm.ha/etcd.db
      snapshot_open_files_dest:
        description: See C(open_snapshot_files_dest).
        type: path
        default: ""
      snapshot_open_cluster_id:
        description: See C(open_snapshot_cluster_id).
        type: str
        default: ""
      snapshot_open_package_manager:
        description: See C(open_snapshot_package_manager).
        type: str
        default: auto
