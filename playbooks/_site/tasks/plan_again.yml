---
# For recover.yml, which already has the lease. plugins/plugin_utils/_operations/site/mode.py has the values of __site_mode.
- name: Check the inventory
  ansible.builtin.import_tasks: ../../_shared/tasks/check_inventory.yml

- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/read_hosts.yml
  vars:
    __cluster_plan_rolling: false

- name: Decide what each host needs
  ansible.builtin.import_tasks: decide.yml
