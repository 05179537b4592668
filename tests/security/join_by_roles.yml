---
- name: Join a control plane with the roles alone
  hosts: cp3
  gather_facts: false
  roles:
    - kubeadm.ha.preflight
    - kubeadm.ha.container_runtime
    - kubeadm.ha.kubernetes_packages
  tasks:
    - name: Create credentials
      kubeadm.ha.join_credentials:
        control_plane: true
      delegate_to: cp1
      no_log: true
      register: credentials

    - name: Join
      ansible.builtin.include_role:
        name: kubeadm.ha.control_plane_join
      vars:
        control_plane_join_credentials: "{{ credentials }}"
        control_plane_join_address: 10.210.0.23
