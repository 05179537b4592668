---
- name: Test the node with a probe pod before it gets workloads again
  ansible.builtin.include_tasks: probe.yml
  vars:
    __probe_node: "{{ __drain.names[inventory_hostname] }}"
    __probe:
      api_host: "{{ __drain.api_host }}"
      nodes: "{{ ansible_play_batch | map('extract', __drain.names) | list }}"
  when: inventory_hostname in __drain.names
