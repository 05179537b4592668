---
upgrade_etcd: []
upgrade_outside: []
upgrade_release_url: "{{ cluster_release_url | default('https://dl.k8s.io/release', true) }}"
upgrade_versions: []
upgrade_batch: "1"
upgrade_max_nodes: ""
upgrade_etcd_image: ""
upgrade_network: false
