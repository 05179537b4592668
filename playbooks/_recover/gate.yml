---
# Ansible goes on with the next play after a host has become unreachable, also with any_errors_fatal. Plays end the run
# with max_fail_percentage. In a play for several hosts, that would skip the tasks that clean up, so this one follows.
- name: Check that the restore has lost no host
  hosts: "{{ (groups.restore_hosts is defined) | ternary('restore_hosts:localhost', 'restore_hosts') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: End the run if a host has not finished a step of the restore
      ansible.builtin.fail:
        msg: >-
          cluster: restore: found an unfinished step on {{ ansible_play_hosts_all | difference(ansible_play_hosts) | sort | join(', ') }},
          expected none [UnfinishedRestore]. See the error above, and run the same command again.
      run_once: true
      when: ansible_play_hosts | length < ansible_play_hosts_all | length
