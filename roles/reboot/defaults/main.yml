---
reboot_etcd: []
reboot_outside: []
reboot_force: false
reboot_update: false
reboot_batch: "1"
reboot_max_nodes: ""
reboot_include_load_balancers: true
reboot_timeout_seconds: 600
