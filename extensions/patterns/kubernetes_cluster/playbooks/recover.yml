---
- name: Diagnose or repair the cluster
  ansible.builtin.import_playbook: kubeadm.ha.recover
