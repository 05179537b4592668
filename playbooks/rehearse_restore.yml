---
- name: Check the variables
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Refuse tags
      ansible.builtin.import_tasks: tasks/refuse_tags.yml
      tags: always

    - name: Refuse a missing private key
      ansible.builtin.fail:
        msg: >-
          cluster: rehearse_restore_private_key: found none, expected the path of a private key [MissingVariable].
          Set it with -e.
      when: rehearse_restore_private_key | default('') is falsy

- name: Rehearse the restore of a snapshot
  hosts: "{{ rehearse_restore_host | default((groups.control_plane | default([]) | reject('in', groups.cluster_dead | default([])) | list)[:1], true) }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  roles:
    - role: kubeadm.ha.rehearse_restore
      rehearse_restore_directory: "{{ snapshot_directory | default(inventory_dir ~ '/.snapshots', true) }}"
