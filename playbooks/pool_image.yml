---
# plugins/plugin_utils/_operations/pool_image/plan.py has the steps.
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: pool_image
    __operation_plan: _pool_image/tasks/plan.yml

- name: Prepare the images
  ansible.builtin.import_playbook: _pool_image/prepare.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
