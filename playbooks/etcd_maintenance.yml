---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: etcd_maintenance
    __operation_plan: _etcd_maintenance/tasks/plan.yml

- name: Maintain etcd
  hosts: control_plane:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Defragment the members
      ansible.builtin.import_role:
        name: kubeadm.ha.etcd_maintenance
        tasks_from: _apply

    - name: Return the result to AWX and other programs
      ansible.builtin.set_stats:
        data:
          etcd_maintenance_result: "{{ etcd_maintenance_made | dict2items | selectattr('key', 'in', __public_keys) | items2dict }}"
      vars:
        __public_keys: [defragmented, alarms, members]
      run_once: true

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
