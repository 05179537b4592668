---
# The probe leaves out a node that is not Ready.
- name: Wait until a node that an earlier run has left cordoned is Ready
  kubeadm.ha.node_ready:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
  when: __drain.names[inventory_hostname] | default('') in __drain.cordoned

- name: Test the node with a probe pod before it gets workloads again
  ansible.builtin.include_tasks: probe.yml
  vars:
    __probe_node: "{{ __drain.names[inventory_hostname] }}"
    __probe:
      api_host: "{{ __drain.api_host }}"
      nodes: "{{ ansible_play_batch | map('extract', __drain.names) | list }}"
      witnesses: "{{ __drain.witnesses[inventory_hostname] | default({}) }}"
      fatal_warnings: "{{ __drain.fatal_warnings | default([]) }}"
  when: inventory_hostname in __drain.names
