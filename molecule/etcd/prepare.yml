---
- name: Prepare the hosts
  hosts: etcd
  gather_facts: false
  roles:
    - kubeadm.ha.preflight
    - kubeadm.ha.container_runtime
    - kubeadm.ha.kubernetes_packages
