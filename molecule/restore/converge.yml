---
- name: Restore etcd from the snapshot
  ansible.builtin.import_playbook: kubeadm.ha.recover
  vars:
    recover_apply: true
    recover_confirm: "{{ lookup('ansible.builtin.file', molecule_ephemeral_directory ~ '/cluster_id') }}"
    recover_snapshot: "{{ query('ansible.builtin.fileglob', molecule_ephemeral_directory ~ '/snapshots/*.age') | first }}"
    recover_private_key: "{{ molecule_ephemeral_directory }}/key.txt"
