---
# `lab up` adds what depends on the version of Kubernetes and on STACK: see .lab/kubernetes.yml.
cluster_name: lab
cluster_control_plane_endpoint: 10.210.0.10:6443
cluster_virtual_ip: 10.210.0.10
cluster_kubeconfig_path: "{{ inventory_dir | dirname }}/kubeconfig"

# The lab has no image of kube-router, which enforces NetworkPolicy objects by default.
cluster_network_policy: false

# Hosts of the lab are containers: they cannot lower OOM scores, or set conntrack's size from a network namespace.
cluster_containerd_cri_settings:
  restrict_oom_score_adj: true
cluster_kube_proxy_configuration:
  conntrack:
    maxPerCore: 0

cluster_configuration:
  # The tag of etcd's image, if the lab has another minor version of etcd than kubeadm expects.
  etcd: "{{ {'local': lab_etcd} if lab_etcd and cluster_etcd_topology | default('stacked') == 'stacked' else {} }}"
