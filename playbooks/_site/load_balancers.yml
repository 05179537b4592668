---
- name: Prepare the load balancers
  hosts: load_balancers:&plan_prepare:!cluster_dead
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true
  vars:
    __load_balancer_former_ports: "{{ __site_plan.hosts[inventory_hostname].former_endpoint.ports | default([]) }}"
  tasks:
    - name: Run the load balancer
      ansible.builtin.import_tasks: tasks/load_balancer.yml

- name: Configure the virtual IP on the load balancers
  hosts: plan_virtual_ip:&plan_prepare
  gather_facts: false
  any_errors_fatal: true
  vars:
    __virtual_ip_former: "{{ __site_plan.hosts[inventory_hostname].former_endpoint.addresses | default([]) }}"
  tasks:
    - name: Configure the virtual IP
      ansible.builtin.import_tasks: tasks/virtual_ip.yml
