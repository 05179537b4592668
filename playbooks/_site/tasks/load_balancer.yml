---
- name: Configure HAProxy
  ansible.builtin.import_role:
    name: kubeadm.ha.load_balancer
  vars:
    load_balancer_backends: "{{ __site_plan.control_plane_addresses }}"
    load_balancer_package_manager: "{{ __site_plan.hosts[inventory_hostname].package_manager }}"
    load_balancer_packages: "{{ ['haproxy'] + __site_plan.hosts[inventory_hostname].packages }}"
