---
- name: Prepare the load balancers
  hosts: load_balancers:&plan_prepare:!cluster_dead
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true
  vars:
    __load_balancer_former_ports: "{{ __site_plan.hosts[inventory_hostname].former_endpoint.ports | default([]) }}"
  roles:
    - role: kubeadm.ha.load_balancer
      load_balancer_backends: "{{ __site_plan.control_plane_addresses }}"
      load_balancer_package_manager: "{{ __site_plan.hosts[inventory_hostname].package_manager }}"
      load_balancer_packages: "{{ ['haproxy'] + __site_plan.hosts[inventory_hostname].packages }}"

- name: Configure the virtual IP on the load balancers
  hosts: plan_virtual_ip:&plan_prepare
  gather_facts: false
  any_errors_fatal: true
  vars:
    __virtual_ip_former: "{{ __site_plan.hosts[inventory_hostname].former_endpoint.addresses | default([]) }}"
  roles:
    - role: kubeadm.ha.virtual_ip
      virtual_ip_packages: [] # load_balancer has installed them
      virtual_ip_address: "{{ __site_plan.virtual_ip.address }}/{{ __site_plan.virtual_ip.prefix_length }}"
      virtual_ip_router_id: "{{ __site_plan.virtual_ip.router_id }}"
      virtual_ip_hosts: "{{ __site_plan.virtual_ip_hosts }}"
