---
# A node that has failed the probe stays cordoned, and the next run repeats the probe. probe.yml registers __probe_tried.
# After an error before the probe, the node is uncordoned without one. The option hook names any step that is still due.
- name: Record that the node has to pass the probe first
  kubeadm.ha.node_drain:
    name: "{{ __drain.names[inventory_hostname] }}"
    state: noted
    hook: "{{ __drain.owner }}:probe"
  delegate_to: "{{ __drain.api_host }}"
  when: __probe_tried.errors | default('') is truthy

- name: Uncordon the node, unless it was cordoned before
  kubeadm.ha.node_drain:
    name: "{{ __drain.names[inventory_hostname] }}"
    owner: "{{ __drain.owner }}"
    state: schedulable
  delegate_to: "{{ __drain.api_host }}"
  when: inventory_hostname in __drain.names and __probe_tried.errors | default('') is falsy
