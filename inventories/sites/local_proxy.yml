---
# Each node reaches the API servers through its node-local load balancer, without a virtual IP. Addresses are examples.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_load_balancer: local
    cluster_external_endpoint: k8s.example.com:6443 # for other clients: a DNS name with the addresses of all control planes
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
