---
- name: Build a cluster
  ansible.builtin.import_playbook: ../shared/build.yml
