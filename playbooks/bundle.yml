---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: bundle
    __operation_plan: _bundle/tasks/plan.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
