---
- name: Build a cluster, because the address moves only to a host that reaches an API server
  ansible.builtin.import_playbook: kubeadm.ha.site
