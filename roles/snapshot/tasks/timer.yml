---
- name: timer | Install the packages for backups
  kubeadm.ha.host_packages:
    name: "{{ __snapshot_packages }}"
    use: "{{ snapshot_package_manager }}"
  register: __snapshot_installed
  # For local backups, the module cluster_backup warns instead. A cluster can be built without a package server.
  failed_when: __snapshot_installed is failed and __snapshot_backup is truthy
  when: not __snapshot_is_off and __snapshot_packages is truthy

- name: timer | Get the public key of this host, for the key of etcd's CA
  kubeadm.ha.internal.local_backup:
    step: key
  register: __snapshot_own_key
  failed_when: false # the module cluster_backup names the reason
  when: not __snapshot_is_off and __snapshot_backup is falsy and snapshot_etcd_hosts is truthy

- name: timer | Get the encrypted key of etcd's CA
  ansible.builtin.include_tasks: etcd_key.yml
  vars:
    __snapshot_given: "{{ [__snapshot_backup.public_keys | default(__snapshot_host_keys)] | flatten | join('\n') }}"
  when: snapshot_etcd_hosts is truthy and (__snapshot_backup is truthy or __snapshot_host_keys is truthy)

- name: timer | Apply cluster_backup, and test new settings with a snapshot
  kubeadm.ha.cluster_backup:
    addresses: "{{ __snapshot_addresses | default([]) }}"
    etcd_ca_keys: "{{ __snapshot_etcd_keys if snapshot_etcd_hosts else omit }}"
    repair: "{{ __snapshot_repair | default(false) }}"
  vars:
    ansible_pipelining: true # otherwise Ansible writes the credentials to a temporary file on the host
  register: __snapshot_timer

- name: timer | Add the last backup to the summary
  ansible.builtin.debug:
    msg: "last backup {{ __snapshot_timer.snapshot }}"
  run_once: true
  when: __snapshot_timer.snapshot | default('') is truthy
