---
# Hosts with firewalld or ufw, in which the run opens the ports. Users need only port 443 and 100 NodePorts.
# Addresses are examples.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_control_plane_endpoint: 192.0.2.10:443
    cluster_virtual_ip: 192.0.2.10
    cluster_firewall: open
    cluster_configuration:
      apiServer:
        extraArgs:
          service-node-port-range: 30000-30099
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
