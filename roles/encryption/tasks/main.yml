---
- name: Plan the change of encryption
  ansible.builtin.import_tasks: _plan.yml

- name: Run the stages of the change of encryption
  ansible.builtin.import_tasks: _apply.yml
