---
- name: Share an address between the load balancers
  hosts: spare
  gather_facts: false
  vars:
    cluster_control_plane_endpoint: 10.210.0.10:6443
    cluster_virtual_ip: 10.210.0.10
  roles:
    - role: kubeadm.ha.load_balancer
      load_balancer_backends: {cp1: 10.210.0.21, cp2: 10.210.0.22, cp3: 10.210.0.23}
    - role: kubeadm.ha.virtual_ip
      virtual_ip_address: 10.210.0.10/32
      virtual_ip_router_id: 10
      virtual_ip_hosts:
        lb1: {interface: host0, address: 10.210.0.11}
        lb2: {interface: host0, address: 10.210.0.12}
