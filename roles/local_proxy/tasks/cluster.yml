---
- name: Set whether the proxies may read the control planes
  kubeadm.ha.local_proxy:
    permissions: true
    state: "{{ local_proxy_state }}"
