---
- name: Remove lost etcd members
  ansible.builtin.import_role:
    name: kubeadm.ha.recover
    tasks_from: members
  vars:
    recover_made: "{{ recovery_made }}"
