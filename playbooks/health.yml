---
- name: Check the groups and the command line
  hosts: "{{ (ansible_limit is defined) | ternary('all', 'localhost') }}"
  connection: local
  gather_facts: false
  tasks:
    - name: Refuse tags
      ansible.builtin.import_tasks: tasks/refuse_tags.yml
      tags: always

    - name: Refuse a run without hosts
      ansible.builtin.import_tasks: tasks/need_hosts.yml

- name: Check the health
  hosts: control_plane:workers:load_balancers:etcd:!cluster_dead
  gather_facts: false
  vars:
    cluster_plan_control_plane: "{{ groups.control_plane | difference(groups.cluster_dead | default([])) }}"
    cluster_plan_workers: "{{ groups.workers | default([]) | difference(groups.cluster_dead | default([])) }}"
    cluster_plan_load_balancers: "{{ groups.load_balancers | default([]) | difference(groups.cluster_dead | default([])) }}"
    cluster_plan_etcd: "{{ groups.etcd | default([]) | difference(groups.cluster_dead | default([])) }}"
  tasks:
    - name: Look at every host
      ansible.builtin.import_role:
        name: kubeadm.ha.cluster_plan
        tasks_from: look
        rolespec_validate: false # it would run on each host before the variables are checked

    - name: Report
      ansible.builtin.import_role:
        name: kubeadm.ha.health
        rolespec_validate: false # it would run on each host; the module checks the same values once
      vars:
        health_control_plane: "{{ cluster_plan_control_plane }}"
        health_workers: "{{ cluster_plan_workers }}"
        health_load_balancers: "{{ cluster_plan_load_balancers }}"
        health_etcd: "{{ cluster_plan_etcd }}"
        health_observation: __cluster_plan_observation
        health_outside: "{{ __cluster_plan_outside.results }}"
        health_looked_since: "{{ cluster_plan_check.checked_at }}"
        health_snapshot_directory: "{{ snapshot_directory | default(inventory_dir ~ '/.snapshots', true) }}"
