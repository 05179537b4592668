---
# With a condition on the next task, Ansible would start a process for each host that skips it.
- name: Leave out the hosts that take no backups
  ansible.builtin.meta: end_role
  when: not __snapshot_has_timer

- name: Read the last backup again
  kubeadm.ha.internal.latest_snapshot:
    step: verify
  register: __snapshot_verified
  timeout: 300 # a dead NFS server blocks its readers
  ignore_unreachable: true # the report names a backup that no host has read
  ignore_errors: true # noqa: ignore-errors
