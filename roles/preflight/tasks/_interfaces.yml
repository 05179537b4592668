---
- name: Keep NetworkManager away from the interfaces of these pod networks
  kubeadm.ha.node_settings:
    unmanaged_interfaces: >-
      {{ __preflight_networks | unique | select('in', __preflight_interfaces) | map('extract', __preflight_interfaces) | flatten }}
