---
recovery_etcd: []
recovery_external_etcd: false
recovery_skip_phases: []
recovery_network_objects: []
recovery_apply: false
recovery_confirm: ""
recovery_snapshot: ""
recovery_private_key: ""
recovery_survivor: ""
recovery_forget: []
