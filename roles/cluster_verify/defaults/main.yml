---
# BEGIN constants: make generate writes this
cluster_verify_nodes: []
cluster_verify_members: []
cluster_verify_external_etcd: {}
cluster_verify_timeout_seconds: 180
# END constants

cluster_verify_endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
cluster_verify_cluster_name: "{{ cluster_name | default('kubernetes', true) }}"
cluster_verify_ready: "{{ cluster_network | default('bridge', true) != 'none' }}"
cluster_verify_ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
cluster_verify_users: "{{ cluster_users | default([], true) }}"
cluster_verify_kubeconfig: "{{ cluster_kubeconfig_path | default(lookup('kubeadm.ha.kubeconfig_path'), true) }}"
