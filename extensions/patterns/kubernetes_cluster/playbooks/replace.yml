---
- name: Replace hosts
  ansible.builtin.import_playbook: kubeadm.ha.replace
