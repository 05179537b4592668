---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: artifacts
    __operation_plan: _bundle/tasks/plan.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
