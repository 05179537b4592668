---
snapshot_public_key: ""
# Hidden, because Ansible reads all other files in an inventory's folder as inventory.
snapshot_directory: "{{ inventory_dir }}/.snapshots"
snapshot_etcd_hosts: []
snapshot_keep: 0
snapshot_package_manager: auto
snapshot_timeout_seconds: 30
