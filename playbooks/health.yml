---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: health
    __operation_plan: _health/tasks/plan.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
