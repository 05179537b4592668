---
snapshot_open_file: ""
snapshot_open_private_key: ""
snapshot_open_dest: /var/backups/kubeadm.ha/etcd.db
snapshot_open_files_dest: ""
snapshot_open_cluster_id: ""
snapshot_open_passphrase_secret: ""
snapshot_open_package_manager: auto
