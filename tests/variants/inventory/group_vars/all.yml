---
cluster_name: variants
cluster_control_plane_endpoint: 10.210.0.21:8443
cluster_network: manifest
cluster_network_manifests:
  - ../../../.lab/network.manifest
cluster_pod_subnet: 10.200.0.0/16
cluster_install_method: packages
cluster_hosts_entries: true
cluster_certificate_distribution: sealed
cluster_kubeconfig_path: "{{ inventory_dir | dirname | dirname | dirname }}/.lab/kubeconfig"

# The same as in inventories/lab, because the hosts are the same.
cluster_network_policy: false
cluster_containerd_cri_settings:
  restrict_oom_score_adj: true
cluster_docker_settings:
  default-runtime: lab
  runtimes:
    lab:
      path: /usr/local/lib/lab/runc
cluster_registry_mirrors:
  docker.io: [http://10.210.0.1:5050]
cluster_kube_proxy_configuration:
  conntrack:
    maxPerCore: 0

# Settings for kubeadm and its components, in both forms of extraArgs.
cluster_configuration:
  apiServer:
    extraArgs:
      - name: audit-log-maxage
        value: 7
  controllerManager:
    extraArgs:
      terminated-pod-gc-threshold: 100
  etcd:
    local: "{{ lab_etcd | combine({'dataDir': '/var/lib/etcd/variants'}) }}"
cluster_init_configuration: &node
  nodeRegistration:
    kubeletExtraArgs:
      - name: node-labels
        value: example.com/lab=variants
cluster_join_configuration: *node
cluster_kubelet_configuration: "{{ lab.cluster_kubelet_configuration | combine({'maxPods': 60}) }}"
cluster_patches:
  kube-apiserver0+merge.yaml:
    metadata:
      annotations:
        example.com/owner: variants
  etcd+json.json:
    - op: add
      path: /metadata/annotations/example.com~1owner
      value: variants
cluster_users:
  - name: jane
    groups: [developers]
    bindings:
      - cluster_role: view
        namespace: shop
