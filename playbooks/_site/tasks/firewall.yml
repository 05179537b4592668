---
- name: Open the ports that the host needs, and close unused ones
  kubeadm.ha.host_firewall:
    ports: "{{ __firewall.ports }}"
    protocols: "{{ __firewall.protocols }}"
    subnets: "{{ __firewall.subnets }}"
    pod_interface: "{{ __firewall.pod_interface }}"
    load_balancer_port: "{{ __firewall.load_balancer_port }}"
    vrrp_peers: "{{ __firewall.vrrp_peers }}"
    interfaces: "{{ __firewall.interfaces }}"
    address: "{{ __firewall.address }}"
    required: "{{ __firewall.required }}"
  vars:
    __firewall: "{{ __site_plan.hosts[inventory_hostname].firewall }}"
