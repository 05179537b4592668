---
- name: Check the inventory
  ansible.builtin.import_tasks: check_inventory.yml

- name: Wait for other runs, so that the plan sees their changes
  ansible.builtin.import_tasks: lease.yml

- name: Read the state of every host
  ansible.builtin.import_tasks: read_hosts.yml
