---
- name: Show or change encryption at rest
  ansible.builtin.import_playbook: kubeadm.ha.encryption
