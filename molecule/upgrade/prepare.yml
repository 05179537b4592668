---
- name: Check the lab
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Check that it has a newer version
      ansible.builtin.assert:
        that: cluster_kubernetes_version != lab_versions | last
        fail_msg: Set KUBERNETES_VERSION=OLDER:NEWER.

- name: Build a cluster
  ansible.builtin.import_playbook: kubeadm.ha.site
