---
- name: Check the members
  hosts: etcd
  gather_facts: false
  tasks:
    - name: Check that etcd has three healthy voters
      kubeadm.ha.etcd_member_info:
      register: members
      failed_when: members.healthy != 3

    - name: Check that only the authority has the key of the CA
      ansible.builtin.stat:
        path: /etc/kubernetes/pki/etcd/ca.key
      register: key
      failed_when: key.stat.exists != (inventory_hostname == 'etcd1')
