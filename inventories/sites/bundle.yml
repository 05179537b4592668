---
# An air gap without mirrors. The hosts get all files from an offline bundle on the controller.
# Addresses are examples.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_control_plane_endpoint: 192.0.2.10:6443
    cluster_virtual_ip: 192.0.2.10
    cluster_bundle: /srv/bundle
    bundle_systems: [debian-12]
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
