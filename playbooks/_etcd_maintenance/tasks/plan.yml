---
- name: Check the variables of the role
  ansible.builtin.validate_argument_spec:
    argument_spec: "{{ (lookup('ansible.builtin.file', __etcd_maintenance_specs) | from_yaml).argument_specs.main.options }}"
  run_once: true
  vars:
    __etcd_maintenance_specs: "{{ playbook_dir }}/../../roles/etcd_maintenance/meta/argument_specs.yml"

- name: Read the state of the control planes and etcd hosts
  ansible.builtin.import_tasks: ../../_shared/tasks/observe_members.yml

- name: Choose the etcd members to defragment
  ansible.builtin.import_role:
    name: kubeadm.ha.etcd_maintenance
    tasks_from: _plan
