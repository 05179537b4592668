---
# BEGIN constants: make generate writes this
rehearse_restore_private_key: ''
rehearse_restore_passphrase_secret: ''
rehearse_restore_snapshot: ''
rehearse_restore_timeout_seconds: 300
# END constants

rehearse_restore_directory: "{{ inventory_dir }}/.snapshots"
