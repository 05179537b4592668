---
- name: Keep the pools and their tokens
  ansible.builtin.import_playbook: kubeadm.ha.pools
