---
- name: timer | Install the packages for backups
  kubeadm.ha.host_packages:
    name: "{{ __snapshot_packages }}"
    use: "{{ snapshot_package_manager }}"
  when: __snapshot_backup is truthy and __snapshot_packages is truthy

- name: timer | Get the encrypted key of etcd's CA
  ansible.builtin.include_tasks: etcd_key.yml
  vars:
    __snapshot_given: "{{ [__snapshot_backup.public_keys] | flatten | join('\n') }}"
  when: __snapshot_backup is truthy and snapshot_etcd_hosts is truthy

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
