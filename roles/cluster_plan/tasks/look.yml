---
- name: Check the inventory
  ansible.builtin.import_tasks: _check.yml

- name: Look at the hosts
  ansible.builtin.import_tasks: _observe.yml
