---
- name: Look at the cluster
  ansible.builtin.import_tasks: ../tasks/look_at_members.yml

- name: Choose the members
  ansible.builtin.import_role:
    name: kubeadm.ha.etcd_maintenance
    tasks_from: _plan
