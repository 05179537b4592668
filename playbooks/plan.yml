---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: plan
    __operation_plan: _site/tasks/plan.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
