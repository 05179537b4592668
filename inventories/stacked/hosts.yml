---
# Three control planes with stacked etcd behind two load balancers with a virtual IP, and workers. Addresses are examples.
all:
  vars:
    cluster_name: production
    cluster_kubernetes_version: 1.36.6
    cluster_control_plane_endpoint: 192.0.2.10:6443
    cluster_virtual_ip: 192.0.2.10
    cluster_pod_subnet: 10.244.0.0/16
    cluster_service_subnet: 10.96.0.0/12
  children:
    load_balancers:
      hosts:
        lb1:
          ansible_host: 192.0.2.8
        lb2:
          ansible_host: 192.0.2.9
    control_plane:
      hosts:
        cp1:
          ansible_host: 192.0.2.11
        cp2:
          ansible_host: 192.0.2.12
        cp3:
          ansible_host: 192.0.2.13
    workers:
      hosts:
        w1:
          ansible_host: 192.0.2.21
        w2:
          ansible_host: 192.0.2.22
