---
- name: Install the library that reads certificate requests
  ansible.builtin.import_tasks: cryptography.yml

- name: Run the approver of pools
  ansible.builtin.import_tasks: ../../_pools/tasks/approver.yml
  vars:
    __pools_exist: true # only pools.yml removes it
