---
- name: Rename the data of the etcd member
  ansible.builtin.import_role:
    name: kubeadm.ha.recover
    tasks_from: wipe
  vars:
    recover_made: "{{ recovery_made }}"
