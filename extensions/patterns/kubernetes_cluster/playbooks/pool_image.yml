---
- name: Prepare an image for pools
  ansible.builtin.import_playbook: kubeadm.ha.pool_image
