---
- name: Read the state of the control planes and etcd hosts
  ansible.builtin.import_tasks: ../../_shared/tasks/observe_members.yml

- name: Plan the stages of the change of encryption
  ansible.builtin.import_role:
    name: kubeadm.ha.encryption
    tasks_from: _plan
