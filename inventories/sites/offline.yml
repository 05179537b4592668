---
# Hosts without internet access. mirror.example.com has the binaries, and registry.example.com the images. Addresses are
# examples.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_control_plane_endpoint: 192.0.2.10:6443
    cluster_virtual_ip: 192.0.2.10
    cluster_release_url: https://mirror.example.com/release
    cluster_crictl_url: https://mirror.example.com/cri-tools
    cluster_cni_plugins_url: https://mirror.example.com/cni-plugins
    cluster_helm_url: https://mirror.example.com/helm
    cluster_containerd_url: https://mirror.example.com/containerd
    cluster_image_repository: registry.example.com/kubernetes
    cluster_registry_mirrors:
      docker.io: [https://registry.example.com/hub] # for kube-router
  children:
    load_balancers:
      hosts:
        lb1: {ansible_host: 192.0.2.8}
        lb2: {ansible_host: 192.0.2.9}
    control_plane:
      hosts:
        cp1: {ansible_host: 192.0.2.11}
        cp2: {ansible_host: 192.0.2.12}
        cp3: {ansible_host: 192.0.2.13}
    workers:
      hosts:
        w1: {ansible_host: 192.0.2.21}
        w2: {ansible_host: 192.0.2.22}
