---
- name: Configure the proxy
  ansible.builtin.import_role:
    name: kubeadm.ha.local_proxy
  vars:
    local_proxy_state: present
    local_proxy_servers: "{{ __site_plan.local_proxy.servers }}"
    local_proxy_package_manager: "{{ __site_plan.hosts[inventory_hostname].package_manager }}"
    local_proxy_packages: [] # preflight has installed them
