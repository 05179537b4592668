---
- name: Move the virtual IP
  hosts: control_plane
  gather_facts: false
  tasks:
    - name: Hand over the virtual IP of kube-vip
      kubeadm.ha.kube_vip_handover:
