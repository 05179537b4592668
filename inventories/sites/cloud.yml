---
# A cloud whose network filters addresses, so that a virtual IP and the pod network bridge do not work.
# Addresses are examples.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_load_balancer: local
    cluster_external_endpoint: k8s.example.com:6443 # the cloud's load balancer, for clients outside of the cluster
    cluster_network: flannel
  children:
    control_plane:
      hosts:
        cp1: {ansible_host: 192.0.2.11}
        cp2: {ansible_host: 192.0.2.12}
        cp3: {ansible_host: 192.0.2.13}
    workers:
      hosts:
        w1: {ansible_host: 192.0.2.21}
        w2: {ansible_host: 192.0.2.22}
