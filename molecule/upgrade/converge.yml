---
- name: Upgrade the cluster
  ansible.builtin.import_playbook: kubeadm.ha.upgrade
  vars:
    cluster_kubernetes_version: "{{ lab_versions | last }}"
