---
# Ansible skips a play without hosts silently. This one has a host only if the cluster has none.
- name: Check the groups
  hosts: "{{ [] if __has_hosts else (ansible_limit is defined) | ternary('all', 'localhost') }}"
  connection: local
  gather_facts: false
  vars:
    __has_hosts: "{{ [groups.control_plane, groups.workers, groups.load_balancers, groups.etcd] | select('defined') | flatten is truthy }}"
  tasks:
    - name: Refuse a run without hosts
      ansible.builtin.import_tasks: ../tasks/need_hosts.yml
      tags: always
