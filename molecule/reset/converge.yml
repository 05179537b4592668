---
- name: Remove the cluster
  ansible.builtin.import_playbook: kubeadm.ha.reset
  vars:
    reset_confirm: "{{ lookup('ansible.builtin.file', molecule_ephemeral_directory ~ '/cluster_id') }}"
