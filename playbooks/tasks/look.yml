---
- name: Check the inventory
  ansible.builtin.import_role:
    name: kubeadm.ha.cluster_plan
    tasks_from: _check

- name: Wait for other runs, so that the plan begins with what they leave
  ansible.builtin.import_tasks: lease.yml

- name: Look at every host
  ansible.builtin.import_role:
    name: kubeadm.ha.cluster_plan
    tasks_from: _observe
