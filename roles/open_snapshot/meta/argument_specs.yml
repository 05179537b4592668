---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/open_snapshot.py.
argument_specs:
  main:
    short_description: Decrypt a snapshot of a cluster on this host
    description:
      - The private key stays on the controller. The role restores nothing.
    version_added: 1.0.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      open_snapshot_file:
        description: The path of the encrypted snapshot on the controller. It is required.
        type: path
        default: ''
      open_snapshot_private_key:
        description: The path of the private key on the controller, as C(age-keygen) writes it, or in PEM. It is
          required.
        type: path
        default: ''
      open_snapshot_passphrase_secret:
        description: The passphrase of a private key in PEM.
        type: str
        no_log: true
        default: ''
        version_added: 1.1.0
      open_snapshot_dest:
        description: Where to write etcd's data on this host.
        type: path
        default: /var/backups/kubeadm.ha/etcd.db
      open_snapshot_files_dest:
        description: A folder on this host for the certificates, keys and other files, each with its full path.
          With V(/), they go to their original places.
        type: path
        default: ''
      open_snapshot_cluster_id:
        description: The expected ID of the cluster.
        type: str
        default: ''
      open_snapshot_package_manager:
        description: The name of the Ansible module that installs packages on this host.
        type: str
        default: auto
