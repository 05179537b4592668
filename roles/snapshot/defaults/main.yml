---
# BEGIN constants: make generate writes this
snapshot_public_key: ''
snapshot_etcd_hosts: []
snapshot_keep: 0
snapshot_package_manager: auto
snapshot_timeout_seconds: 30
# END constants

# Hidden, because Ansible reads all other files in an inventory's folder as inventory.
snapshot_directory: "{{ inventory_dir }}/.snapshots"
