---
# BEGIN constants: make generate writes this
etcd_restore_cluster_id: ''
etcd_restore_source: data
etcd_restore_snapshot: ''
etcd_restore_endpoints: []
etcd_restore_node_name: ''
etcd_restore_peer_url: ''
etcd_restore_version: ''
etcd_restore_timeout_seconds: 300
# END constants

etcd_restore_data_dir: "{{ cluster_etcd_data_dir | default('/var/lib/etcd', true) }}"
etcd_restore_endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
