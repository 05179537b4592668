---
# BEGIN constants: make generate writes this
preflight_package_manager: auto
preflight_more_packages: []
preflight_kernel_modules:
  br_netfilter: /proc/sys/net/bridge
  overlay: overlay
preflight_hosts: {}
preflight_hosts_complete: true
# END constants

preflight_packages: >-
  {{ __preflight_tools | selectattr('last', 'ge', cluster_kubernetes_version.split('.')[1] | int)
  | map(attribute='dnf' if preflight_package_manager in ['dnf', 'dnf5', 'yum'] else 'apt') | unique | sort }}
preflight_swap: >-
  {{ __preflight_plan.allows_swap | default((cluster_kubelet_configuration | default({}, true)
  | combine(cluster_node_kubelet_configuration | default({}, true))).get('failSwapOn') is false) }}
preflight_sysctls: >-
  {{ {
    'net.bridge.bridge-nf-call-iptables': 1,
    'net.bridge.bridge-nf-call-ip6tables': 1,
    'net.ipv4.ip_forward': 1,
  }
  | combine({'net.ipv6.conf.all.forwarding': 1, 'net.ipv6.conf.default.forwarding': 1}
  if ':' in cluster_pod_subnet | default('', true) else {}) }}
preflight_iptables: "{{ cluster_iptables | default('legacy' if cluster_kubernetes_version is version('1.22', '<') else 'keep', true) }}"
preflight_selinux: "{{ cluster_selinux | default(__preflight_plan.default_selinux | default('permissive'), true) }}"
preflight_hosts_entries: "{{ cluster_hosts_entries | default(false, true) | bool }}"
