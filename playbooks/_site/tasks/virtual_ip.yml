---
- name: Configure keepalived
  ansible.builtin.import_role:
    name: kubeadm.ha.virtual_ip
  vars:
    virtual_ip_packages: [] # load_balancer has installed them
    virtual_ip_address: "{{ __site_plan.virtual_ip.address }}/{{ __site_plan.virtual_ip.prefix_length }}"
    virtual_ip_router_id: "{{ __site_plan.virtual_ip.router_id }}"
    virtual_ip_hosts: "{{ __site_plan.virtual_ip_hosts }}"
