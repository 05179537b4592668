---
# group_by would start a process for each host, also for those without a group.
- name: Add each host to the groups of its planned steps
  ansible.builtin.add_host:
    name: "{{ item.key }}"
    groups: "{{ item.value }}"
  loop: "{{ __operation_groups | dict2items | rejectattr('key', 'contains', ':') }}"
  changed_when: false # changes only the in-memory inventory, not the host

# add_host would read the end of such a name as a port.
- name: Add hosts whose names have a colon to the groups of their planned steps
  ansible.builtin.group_by:
    key: "{{ item }}"
  loop: "{{ __operation_groups[inventory_hostname] | default([]) if ':' in inventory_hostname else [] }}"
  run_once: "{{ ':' not in ansible_play_hosts_all | join }}"
  changed_when: false
