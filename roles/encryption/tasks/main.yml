---
- name: Plan
  ansible.builtin.import_tasks: _plan.yml

- name: Do the stages
  ansible.builtin.import_tasks: _apply.yml
