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

- name: Choose a control plane
  hosts: control_plane:!cluster_dead
  gather_facts: false
  tasks:
    - name: Choose one that can take a snapshot
      ansible.builtin.import_role:
        name: kubeadm.ha.snapshot
        tasks_from: look

- name: Take a snapshot
  hosts: snapshot_source
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  roles:
    - role: kubeadm.ha.snapshot
      snapshot_etcd_hosts: "{{ groups.etcd | default([]) | difference(groups.cluster_dead | default([])) | sort }}"
