---
- name: Install the packages that kubeadm and the kubelet need
  ansible.builtin.package:
    name: "{{ preflight_packages + preflight_more_packages }}"
    use: "{{ preflight_package_manager }}"
  module_defaults:
    ansible.builtin.apt:
      cache_valid_time: 86400
      fail_on_autoremove: true # never remove other packages

- name: Configure swap, the kernel, iptables and SELinux
  kubeadm.ha.node_settings:
    swap: "{{ preflight_swap }}"
    modules: "{{ preflight_kernel_modules }}"
    sysctls: "{{ preflight_sysctls }}"
    iptables: "{{ preflight_iptables }}"
    selinux: "{{ preflight_selinux }}"
    hosts: "{{ preflight_hosts if preflight_hosts_entries | bool else {} }}"
    hosts_complete: "{{ preflight_hosts_complete }}"
