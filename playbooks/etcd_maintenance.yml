---
# Ansible skips a play without hosts silently.
- name: Check the inventory
  hosts: "{{ (ansible_limit is defined) | ternary('all', 'localhost') }}"
  connection: local
  gather_facts: false
  tasks:
    - name: Refuse tags
      ansible.builtin.import_tasks: tasks/refuse_tags.yml
      tags: always

    - name: Refuse a run without a control plane
      ansible.builtin.import_tasks: tasks/need_control_plane.yml

- name: Maintain etcd
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.etcd_maintenance
  post_tasks:
    - name: Return the result to AWX and other programs
      ansible.builtin.set_stats:
        data:
          etcd_maintenance_result: "{{ etcd_maintenance_made }}"
      run_once: true
