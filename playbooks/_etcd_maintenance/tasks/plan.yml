---
- name: Check the variables
  ansible.builtin.validate_argument_spec:
    argument_spec:
      etcd_maintenance_force: {type: bool}
      etcd_maintenance_timeout_seconds: {type: int}
  run_once: true

- name: Read the state of the control planes and etcd hosts
  ansible.builtin.import_tasks: ../../_shared/tasks/observe_members.yml

- name: Choose the etcd members to defragment
  ansible.builtin.import_role:
    name: kubeadm.ha.etcd_maintenance
    tasks_from: _plan
