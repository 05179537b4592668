---
health_etcd: []
health_outside: []
health_directory: ""
health_bundle: false
health_probe_pods: false
health_fail_on: fail
health_waivers: {}
health_snapshot_directory: ""
