---
- name: Build a cluster
  ansible.builtin.import_playbook: kubeadm.ha.site

- name: Let the certificates expire soon
  hosts: control_plane
  gather_facts: false
  tasks:
    - name: Install the library for the script
      ansible.builtin.apt:
        name: python3-cryptography

    - name: Sign them again, for five days
      ansible.builtin.script:
        cmd: ../../tests/shared/age_certificates.py 5
        executable: python3
      changed_when: true
