---
- name: Apply the role alone
  hosts: w1
  gather_facts: false
  roles:
    - role: kubeadm.ha.local_proxy

- name: Apply its permissions
  hosts: cp3
  gather_facts: false
  tasks:
    - name: Set them
      ansible.builtin.import_role:
        name: kubeadm.ha.local_proxy
        tasks_from: cluster
