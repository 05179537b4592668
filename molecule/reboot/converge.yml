---
- name: Reboot the hosts
  ansible.builtin.import_playbook: kubeadm.ha.reboot
