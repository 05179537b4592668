---
- name: Check the health
  ansible.builtin.import_playbook: kubeadm.ha.health
