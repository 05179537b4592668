---
- name: Restore etcd on this host, as its only member
  kubeadm.ha.etcd_restore:
    source: "{{ etcd_restore_source }}"
    snapshot: "{{ etcd_restore_snapshot or omit }}"
    cluster_id: "{{ etcd_restore_cluster_id }}"
    replaces: "{{ __etcd_restore_replaces | default('') }}" # from recover.yml
    name: "{{ etcd_restore_node_name }}"
    peer_url: "{{ etcd_restore_peer_url }}"
    data_dir: "{{ etcd_restore_data_dir }}"
    endpoints: "{{ etcd_restore_endpoints }}"
    etcd_version: "{{ etcd_restore_version }}"
    timeout_seconds: "{{ etcd_restore_timeout_seconds }}"
  register: etcd_restore_made
