---
- name: Wait for the hosts of an interrupted run
  hosts: reboot_end
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Wait until the rebooted hosts are healthy
      ansible.builtin.import_tasks: tasks/wait_until_healthy.yml
      when: reboot_made.cordoned | length > 0
