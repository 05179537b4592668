---
- name: Check the nodes
  ansible.builtin.import_playbook: ../shared/verify_nodes.yml
