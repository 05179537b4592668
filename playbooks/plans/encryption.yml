---
- name: Look at the cluster
  ansible.builtin.import_tasks: ../tasks/look_at_members.yml

- name: Plan the stages
  ansible.builtin.import_role:
    name: kubeadm.ha.encryption
    tasks_from: _plan
