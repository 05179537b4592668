---
- name: Prepare the restored data
  hosts: restore_data:restore_first:restore_receives
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  vars:
    __recover_key: "{{ __snapshot_key | default(recover_private_key | default('', true), true) }}"
  tasks:
    - name: Install the encryption library
      kubeadm.ha.host_packages:
        name: python3-cryptography
        use: "{{ recover_made.restore.build.hosts[inventory_hostname].package_manager }}"
      when: __recover_key is truthy or 'plan_cryptography' in recover_made.restore.build.hosts[inventory_hostname].groups

    - name: Restore the etcd data beside the present data, and leave no decrypted snapshot
      vars:
        decrypts: "{{ 'restore_data' in group_names and recover_made.restore.source is truthy and __recover_key is truthy }}"
      block:
        - name: Decrypt the snapshot on this host
          kubeadm.ha.open_snapshot:
            src: "{{ recover_made.restore.file }}"
            private_key: "{{ __recover_key }}"
            passphrase: "{{ open_snapshot_passphrase_secret | default('', true) }}"
            dest: "{{ recover_made.restore.plan.snapshot }}"
          when: decrypts

        - name: Pull the images, and test etcd with the restored data
          kubeadm.ha.internal.cluster_restore:
            step: prepare
            plan: "{{ recover_made.restore.plan }}"
            host: "{{ recover_made.restore.hosts[inventory_hostname] }}"
          register: __recover_prepared
      always:
        - name: Delete the decrypted snapshot # a repeated run decrypts it again
          ansible.builtin.file:
            path: "{{ recover_made.restore.plan.snapshot }}"
            state: absent
          when: decrypts

- name: Stop nothing unless all hosts are prepared
  ansible.builtin.import_playbook: gate.yml

- name: Stop the API servers
  hosts: restore_stops
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Shut down the API server, so that no client writes to etcd
      kubeadm.ha.internal.cluster_restore:
        step: stop
        plan: "{{ recover_made.restore.plan }}"
        host: "{{ recover_made.restore.hosts[inventory_hostname] }}"
        etcd_id: "{{ hostvars[groups.restore_data[0]].__recover_prepared.etcd_id }}"

- name: Save the present state
  hosts: restore_saves
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Take a snapshot of etcd
      ansible.builtin.import_tasks: tasks/save_etcd.yml
      vars:
        __recover_needs_snapshot: false # the API is down now, and the data directories are kept in any case

- name: Clear the hosts that are built again
  hosts: restore_cleared
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Move the former files and data aside, and the restored ones into place
      kubeadm.ha.internal.cluster_restore:
        step: clear
        plan: "{{ recover_made.restore.plan }}"
        host: "{{ recover_made.restore.hosts[inventory_hostname] }}"
        etcd_id: "{{ hostvars[groups.restore_data[0]].__recover_prepared.etcd_id }}"
        snapshot: "{{ recover_made.restore.file or omit }}"
        private_key: "{{ __snapshot_key | default(recover_private_key | default(omit, true), true) }}"

- name: Start the restored member on its etcd host
  hosts: restore_data:&etcd
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  roles:
    - role: kubeadm.ha.etcd
      etcd_authority: "{{ recover_made.restore.build.etcd.authority }}"
      etcd_hosts: "{{ recover_made.restore.build.hosts }}"
      etcd_packages: [] # preflight has installed them
      etcd_initial_cluster: "{{ recover_made.restore.build.etcd.initial_cluster }}"
