---
# plugins/plugin_utils/_operations/pools/plan.py has the steps.
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: pools
    __operation_plan: _pools/tasks/plan.yml

- name: Guard the pools, and keep their tokens and user data
  ansible.builtin.import_playbook: _pools/apply.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
