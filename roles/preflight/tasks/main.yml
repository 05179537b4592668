---
- name: Install the packages that kubeadm and the kubelet need
  kubeadm.ha.host_packages:
    name: "{{ preflight_packages + preflight_more_packages }}"
    use: "{{ preflight_package_manager }}"

- name: Configure swap, the kernel, iptables and SELinux
  kubeadm.ha.node_settings:
    swap: "{{ preflight_swap }}"
    modules: "{{ preflight_kernel_modules }}"
    sysctls: "{{ preflight_sysctls }}"
    iptables: "{{ preflight_iptables }}"
    selinux: "{{ preflight_selinux }}"
    unmanaged_interfaces: "{{ __preflight_interfaces[cluster_network | default('bridge', true)] | default([]) }}"
    hosts: "{{ preflight_hosts if preflight_hosts_entries | bool else {} }}"
    hosts_complete: "{{ preflight_hosts_complete }}"
