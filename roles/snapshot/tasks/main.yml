---
- name: Install the encryption library
  kubeadm.ha.host_packages:
    name: python3-cryptography
    use: "{{ snapshot_package_manager }}"

- name: Get the encrypted key of etcd's CA
  ansible.builtin.import_tasks: etcd_key.yml

- name: Take an encrypted snapshot
  kubeadm.ha.cluster_snapshot:
    dest: "{{ __snapshot_dest }}"
    force: true # only an interrupted run leaves this file
    public_key: "{{ __snapshot_recipient }}"
    etcd_ca_keys: "{{ __snapshot_etcd_keys if snapshot_etcd_hosts else omit }}"
    timeout_seconds: "{{ snapshot_timeout_seconds }}"
  register: __snapshot_taken

- name: Move it to the controller
  when: not ansible_check_mode
  block:
    - name: Keep the snapshots out of Git
      ansible.builtin.lineinfile:
        path: "{{ __snapshot_directory }}/.gitignore"
        line: "{{ item }}"
        create: true
        mode: "0644"
      loop: ["/*.tar.age", "/.incoming-*"]
      delegate_to: localhost
      vars:
        ansible_become: false

    - name: Fetch it
      ansible.builtin.fetch:
        src: "{{ __snapshot_taken.path }}"
        dest: "{{ __snapshot_incoming }}"
        flat: true
      vars:
        ansible_become: false # otherwise, Ansible loads the whole file into memory

    - name: Rename it when it is complete
      ansible.builtin.copy:
        src: "{{ __snapshot_incoming }}"
        dest: "{{ __snapshot_file }}"
        remote_src: true
        mode: "0600"
        force: false
      delegate_to: localhost
      vars:
        ansible_become: false
      register: __snapshot_stored

    - name: Refuse to replace a snapshot of the same second
      ansible.builtin.fail:
        msg: >-
          controller: {{ __snapshot_file }}: found an earlier snapshot, expected a free name [FileExists].
          Check the clocks of the control planes, and run again.
      when: __snapshot_stored is not changed
  always:
    - name: Remove it from the node
      ansible.builtin.file:
        path: "{{ __snapshot_taken.path }}"
        state: absent

    - name: Remove the temporary file
      ansible.builtin.file:
        path: "{{ __snapshot_incoming }}"
        state: absent
      delegate_to: localhost
      vars:
        ansible_become: false

# Each new snapshot was verified twice: etcd's checksum on the node, and the file's checksum after the transfer.
- name: Remove old snapshots of this cluster
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ __snapshot_old }}"
  delegate_to: localhost
  vars:
    ansible_become: false
  register: __snapshot_removed

- name: Report the snapshot
  when: not ansible_check_mode
  block:
    - name: Set the statistic
      ansible.builtin.set_stats:
        data:
          snapshot_result:
            file: "{{ __snapshot_file }}"
            host: "{{ inventory_hostname }}"
            size_bytes: "{{ __snapshot_taken.size_bytes }}"
            missing: "{{ __snapshot_taken.missing }}"
            removed: "{{ __snapshot_removed.results | map(attribute='item') }}"
            manifest: "{{ __snapshot_taken.manifest }}"
        per_host: false

    - name: Print a summary
      ansible.builtin.debug:
        msg: "{{ __snapshot_file }} ({{ __snapshot_taken.size_bytes }} bytes, etcd revision {{ __snapshot_taken.manifest.etcd.revision }})"
