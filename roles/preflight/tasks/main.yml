---
- name: Install the packages that kubeadm and the kubelet need
  kubeadm.ha.host_packages:
    name: >-
      {{ preflight_packages + preflight_more_packages + __preflight_planned_packages | default([])
      + cluster_host_packages | default([], true) }}
    use: "{{ preflight_package_manager }}"
  register: __preflight_installed

- name: Configure swap, the kernel, iptables and SELinux
  kubeadm.ha.node_settings:
    swap: "{{ preflight_swap }}"
    shutdown_delay: true
    modules: "{{ __preflight_modules }}"
    optional_modules: [nf_conntrack] # kube-proxy needs it, but etcd hosts and some pod networks do not
    sysctls: "{{ preflight_sysctls | combine(cluster_sysctls) if cluster_sysctls | default({}, true) else preflight_sysctls }}"
    sysctl_defaults: "{{ __preflight_sysctl_defaults }}"
    iptables: "{{ preflight_iptables }}"
    selinux: "{{ preflight_selinux }}"
    unmanaged_interfaces: "{{ __preflight_interfaces[cluster_network | default('bridge', true)] | default([]) }}"
    hosts: "{{ preflight_hosts if preflight_hosts_entries | bool else {} }}"
    hosts_complete: "{{ preflight_hosts_complete }}"

- name: Start the services of the inventory, now and at boot
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    enabled: true
    state: started
  loop: "{{ cluster_host_services | default([], true) }}"
  when: not (ansible_check_mode and __preflight_installed is changed) # a unit comes with its package
