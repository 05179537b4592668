---
# Ansible reaches the hosts in one network, 192.0.2.0/24. The cluster uses another one, 198.51.100.0/24. Addresses are
# examples.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_control_plane_endpoint: 198.51.100.10:6443
    cluster_virtual_ip: 198.51.100.10/24
  children:
    load_balancers:
      hosts:
        lb1: {ansible_host: 192.0.2.8, cluster_node_address: 198.51.100.8, cluster_virtual_ip_interface: eth1}
        lb2: {ansible_host: 192.0.2.9, cluster_node_address: 198.51.100.9, cluster_virtual_ip_interface: eth1}
    control_plane:
      hosts:
        cp1: {ansible_host: 192.0.2.11, cluster_node_address: 198.51.100.11}
        cp2: {ansible_host: 192.0.2.12, cluster_node_address: 198.51.100.12}
        cp3: {ansible_host: 192.0.2.13, cluster_node_address: 198.51.100.13}
    workers:
      hosts:
        w1: {ansible_host: 192.0.2.21, cluster_node_address: 198.51.100.21}
        w2: {ansible_host: 192.0.2.22, cluster_node_address: 198.51.100.22}
