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

- name: List what the inventory needs
  hosts: control_plane:workers:load_balancers:etcd # none is contacted
  gather_facts: false
  tasks:
    - name: Print the list
      ansible.builtin.import_role:
        name: kubeadm.ha.bundle
        rolespec_validate: false # it would run on each host; the module checks the same values once
      vars:
        __bundle_state: listed
        __bundle_upgrade:
          versions: "{{ upgrade_versions | default([], true) }}"
          etcd_image: "{{ upgrade_etcd_image | default('', true) }}"
