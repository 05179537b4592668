---
# BEGIN constants: make generate writes this
open_snapshot_file: ''
open_snapshot_private_key: ''
open_snapshot_passphrase_secret: ''
open_snapshot_dest: /var/backups/kubeadm.ha/etcd.db
open_snapshot_files_dest: ''
open_snapshot_cluster_id: ''
open_snapshot_package_manager: auto
# END constants
