---
cluster_etcd_topology: external
cluster_etcd_local: "{{ lab_etcd }}"
