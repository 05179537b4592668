---
- name: Renew the certificates
  ansible.builtin.import_playbook: kubeadm.ha.certificates
  vars:
    certificates_renew: true
