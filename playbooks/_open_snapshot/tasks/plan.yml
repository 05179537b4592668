---
- name: Check the variables, unless --limit leaves out the controller
  when: inventory_hostname == 'localhost'
  run_once: true
  block:
    - name: Refuse missing variables
      ansible.builtin.fail:
        msg: "{{ missing | join('\n') }}"
      when: missing | length > 0
      vars:
        needed: [open_snapshot_host, open_snapshot_file, open_snapshot_private_key]
        missing: >-
          {{ needed | zip(query('ansible.builtin.vars', *needed, default='')) | rejectattr(1) | map('first')
          | map('regex_replace', '(.+)', 'cluster: \1: found none, expected a value [MissingVariable]. Set it with -e.') }}

    - name: Refuse an unknown host
      ansible.builtin.fail:
        msg: "cluster: open_snapshot_host: found {{ pattern }}, expected a host of the inventory [MissingHosts]. Correct it."
      when: pattern != 'localhost' and not query('ansible.builtin.inventory_hostnames', pattern)
      vars:
        pattern: "{{ [open_snapshot_host] | flatten | join(',') }}"
