---
# BEGIN tools: make generate writes this
__preflight_tools:
  - {apt: conntrack, dnf: conntrack-tools, last: 31}
  - {apt: ebtables, dnf: ebtables, last: 31}
  - {apt: socat, dnf: socat, last: 31}
  - {apt: ethtool, dnf: ethtool, last: 32}
  - {apt: iproute2, dnf: iproute, last: 32}
  - {apt: iproute2, dnf: iproute-tc, last: 32}
  - {apt: iptables, dnf: iptables, last: 999}
  - {apt: kmod, dnf: kmod, last: 999}
# END tools
# By pod network: its interfaces, whose routes NetworkManager could remove.
__preflight_interfaces:
  calico: [cali*, tunl*, vxlan.calico, vxlan-v6.calico, wireguard.cali, wg-v6.cali]
  flannel: [flannel*, cni0]
# Containers that run as root share the limits of one user, and the kernel allows a user only 128 instances.
__preflight_sysctl_defaults:
  fs.inotify.max_user_instances: 8192
  fs.inotify.max_user_watches: 1048576
__preflight_modules: >-
  {{ dict(cluster_kernel_modules | product([''])) | combine(preflight_kernel_modules)
  if cluster_kernel_modules | default([], true) else preflight_kernel_modules }}
