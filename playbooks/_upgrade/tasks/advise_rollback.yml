---
- name: End the run with the error, and with the command for a rollback
  ansible.builtin.fail:
    msg: "{{ ansible_failed_result.msg | default('The upgrade has stopped.') }}\n{{ upgrade_made.rollback }}"
