---
- name: Check the inventory
  ansible.builtin.import_role:
    name: kubeadm.ha.cluster_plan
    tasks_from: _check

- name: Wait for other runs, so that the plan sees their changes
  ansible.builtin.import_tasks: lease.yml

- name: Read the state of every host
  ansible.builtin.import_role:
    name: kubeadm.ha.cluster_plan
    tasks_from: _observe
