---
- name: Keep etcd from beginning a new cluster after a loss of its data
  hosts: upgrade_etcd_protection
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Protect the etcd member
      kubeadm.ha.etcd_protection:
        restart: true
