---
- name: Plan
  ansible.builtin.import_tasks: _plan.yml

- name: Defragment
  ansible.builtin.import_tasks: _apply.yml
