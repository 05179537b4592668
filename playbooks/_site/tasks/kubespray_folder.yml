---
- name: Link the certificate folders of kubespray and kubeadm
  kubeadm.ha.internal.kubespray_node:
    step: link
