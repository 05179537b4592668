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

    - name: Refuse a run without a control plane
      ansible.builtin.import_tasks: tasks/need_hosts.yml
      when: rehearse_restore_host | default('') is falsy

- name: Find the latest snapshot
  hosts: control_plane:!cluster_dead
  gather_facts: false
  tasks:
    - name: Bring it to the controller
      ansible.builtin.include_role:
        name: kubeadm.ha.snapshot
        tasks_from: latest
      when: rehearse_restore_snapshot | default('') == 'latest'

- name: Rehearse the restore of a snapshot
  hosts: "{{ rehearse_restore_host | default((groups.control_plane | default([]) | reject('in', groups.cluster_dead | default([])) | list)[:1], true) }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  roles:
    - role: kubeadm.ha.rehearse_restore
      rehearse_restore_directory: "{{ snapshot_directory | default(inventory_dir ~ '/.snapshots', true) }}"
      vars:
        __rehearse_restore_latest: "{{ __snapshot_latest | default('') }}"
