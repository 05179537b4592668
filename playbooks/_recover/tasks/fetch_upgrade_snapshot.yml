---
- name: Bring the snapshot to the controller, which has the private key
  run_once: true
  vars:
    __holders: "{{ __stored.results | selectattr('stat.exists', 'defined') | selectattr('stat.exists') | map(attribute='item') }}"
    __folder: "{{ snapshot_directory | default(inventory_dir ~ '/.snapshots', true) | expanduser | realpath }}"
    __copy: "{{ __folder }}/.latest/upgrade-{{ recover_snapshot | basename | split('-') | first }}/{{ recover_snapshot | basename }}"
  block:
    - name: Look for it on the control planes that answer
      ansible.builtin.stat:
        path: "{{ recover_snapshot }}"
        get_checksum: false
      loop: "{{ cluster_plan_control_plane }}"
      delegate_to: "{{ item }}"
      register: __stored
      when: hostvars[item].__cluster_plan_observation.kubeadm_files is defined

    - name: Refuse a snapshot that no host has
      ansible.builtin.fail:
        msg: >-
          cluster: recover_snapshot: found no such file on the control planes that answer, expected {{ recover_snapshot }}
          [SnapshotMissing]. Start the host that has it, or name another snapshot.
      when: __holders is falsy and __copy is not file

    - name: Fetch the snapshot
      kubeadm.ha.internal.latest_snapshot:
        step: fetch
        src: "{{ recover_snapshot }}"
        dest: "{{ __copy }}"
      loop: "{{ __holders[:1] }}"
      delegate_to: "{{ item }}"

    - name: Keep the path of the fetched snapshot
      ansible.builtin.set_fact:
        __snapshot_latest: "{{ __copy }}"
