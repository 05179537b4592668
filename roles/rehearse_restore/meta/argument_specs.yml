---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/rehearse_restore.py.
argument_specs:
  main:
    short_description: Rehearse the restore of a snapshot on this control plane
    description:
      - Changes nothing in the cluster, and removes everything that it started.
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      rehearse_restore_private_key:
        description: The path of the private key on the controller, as C(age-keygen) writes it, or in PEM. Only
          local backups need none.
        type: path
        default: ''
      rehearse_restore_passphrase_secret:
        description: The passphrase of a private key in PEM.
        type: str
        no_log: true
        default: ''
        version_added: 1.1.0
      rehearse_restore_directory:
        description:
          - A folder on the controller. Its newest snapshot of this cluster is used.
          - Defaults to C(.snapshots) in the inventory's folder.
        type: path
      rehearse_restore_snapshot:
        description: A certain snapshot on the controller, instead of the newest one in the folder. In C(rehearse_restore.yml),
          V(latest) is the newest one in the bucket or folder of C(cluster_backup), or a local backup.
        type: path
        default: ''
      rehearse_restore_timeout_seconds:
        description: How long to wait for etcd, the API server, and each of its answers.
        type: int
        default: 300
