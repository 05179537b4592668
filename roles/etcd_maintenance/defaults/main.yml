---
# BEGIN constants: make generate writes this
etcd_maintenance_force: false
etcd_maintenance_timeout_seconds: 600
# END constants
