---
# The settings for the hosts of main.tf. Addresses are examples.
ansible_user: root
cluster_kubernetes_version: 1.36.6
cluster_control_plane_endpoint: 192.0.2.10:6443
cluster_virtual_ip: 192.0.2.10
