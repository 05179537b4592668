---
- name: Change the pod network
  ansible.builtin.import_playbook: kubeadm.ha.change_network
