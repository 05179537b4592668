---
- name: Install HAProxy
  kubeadm.ha.host_packages:
    name: "{{ local_proxy_packages }}"
    use: "{{ local_proxy_package_manager }}"
  register: __local_proxy_installed
  when: local_proxy_state == 'present' and local_proxy_packages is truthy

- name: Let HAProxy use all ports with SELinux
  kubeadm.ha.node_settings:
    selinux_booleans: [haproxy_connect_any]
  when:
    - local_proxy_state == 'present'
    - __local_proxy_installed.package_manager | default(local_proxy_package_manager) in ['dnf', 'dnf5', 'yum']

- name: Configure the node's proxy
  kubeadm.ha.local_proxy:
    endpoints: "{{ local_proxy_endpoints }}"
    servers: "{{ local_proxy_servers }}"
    state: "{{ local_proxy_state }}"
