---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: rehearse_restore
    __operation_plan: _rehearse_restore/tasks/plan.yml

- name: Find the latest snapshot
  hosts: control_plane:!cluster_dead
  gather_facts: false
  tasks:
    - name: Bring it to the controller
      ansible.builtin.include_role:
        name: kubeadm.ha.snapshot
        tasks_from: latest
      vars:
        __snapshot_has_key: "{{ rehearse_restore_private_key | default('') is truthy }}"
      when: rehearse_restore_snapshot | default('') == 'latest'

- name: Rehearse the restore of a snapshot
  hosts: "{{ rehearse_restore_host | default((groups.control_plane | default([]) | reject('in', groups.cluster_dead | default([])) | list)[:1], true) }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  roles:
    - role: kubeadm.ha.rehearse_restore
      rehearse_restore_directory: "{{ snapshot_directory | default(inventory_dir ~ '/.snapshots', true) }}"
      vars:
        __rehearse_restore_key: "{{ __snapshot_key | default('') }}"
        __rehearse_restore_latest: "{{ __snapshot_latest | default('') }}"

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
