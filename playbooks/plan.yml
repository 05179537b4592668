---
# Ansible skips a play without hosts silently.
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

- name: Plan
  hosts: control_plane:workers:load_balancers:etcd:!cluster_dead:!restore_hosts # a restore has its own plan
  gather_facts: false
  tasks:
    - name: Decide what each host needs
      ansible.builtin.import_role:
        name: kubeadm.ha.cluster_plan
        rolespec_validate: false # it would run on each host before the variables are checked
      vars:
        cluster_plan_control_plane: "{{ groups.control_plane | difference(groups.cluster_dead | default([])) }}"
        cluster_plan_workers: "{{ groups.workers | default([]) | difference(groups.cluster_dead | default([])) }}"
        cluster_plan_load_balancers: "{{ groups.load_balancers | default([]) | difference(groups.cluster_dead | default([])) }}"
        cluster_plan_etcd: "{{ groups.etcd | default([]) | difference(groups.cluster_dead | default([])) }}"

    - name: Return the plan to AWX and other programs
      ansible.builtin.set_stats:
        data:
          plan_result:
            cluster_id: "{{ cluster_plan_made.cluster_id }}"
            actions: "{{ dict(cluster_plan_made.hosts | zip(cluster_plan_made.hosts.values() | map(attribute='plan'))) }}"
            settings: "{{ cluster_plan_made.changed_settings }}"
            warnings: "{{ cluster_plan_made.warnings_found }}"
      run_once: true
