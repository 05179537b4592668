---
# One control plane that is its own endpoint, and a worker: for trying things, not for keeping them. Addresses are examples.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_control_plane_endpoint: 192.0.2.11:6443
  children:
    control_plane:
      hosts:
        cp1:
          ansible_host: 192.0.2.11
    workers:
      hosts:
        w1:
          ansible_host: 192.0.2.21
