---
- name: Delete lost nodes
  ansible.builtin.import_role:
    name: kubeadm.ha.recover
    tasks_from: nodes
  vars:
    recover_made: "{{ recovery_made }}"
