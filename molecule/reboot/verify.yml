---
- name: Check the nodes
  ansible.builtin.import_playbook: ../shared/verify_nodes.yml

- name: Check the reboots
  hosts: control_plane:workers
  gather_facts: false
  tasks:
    - name: Check that the file of the last boot is gone
      ansible.builtin.stat:
        path: /run/reboot-required
      register: file
      failed_when: file.stat.exists
