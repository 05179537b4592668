---
- name: Maintain etcd
  ansible.builtin.import_playbook: kubeadm.ha.etcd_maintenance
