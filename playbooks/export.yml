---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: export
    __operation_plan: _export/tasks/plan.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
