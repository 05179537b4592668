---
- name: Choose a host that can take a snapshot
  ansible.builtin.import_role:
    name: kubeadm.ha.snapshot
    tasks_from: look
