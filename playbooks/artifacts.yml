---
- name: Plan
  ansible.builtin.import_playbook: phases/open.yml
  vars:
    __operation: artifacts

- name: Return the result
  ansible.builtin.import_playbook: phases/close.yml
