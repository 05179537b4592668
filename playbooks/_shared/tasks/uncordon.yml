---
# A node stays cordoned from its first change until it has passed the probe, also if an earlier run has changed it.
# __probe_is_due is set before that change, and by probe.yml. The option hook names any step that is still due.
- name: Uncordon the node, or leave it to the next run
  when: inventory_hostname in __drain.names
  vars:
    __uncordon_node: "{{ __drain.names[inventory_hostname] }}"
    __uncordon_must_wait: "{{ __probe_is_due | default(__uncordon_node in __drain.cordoned) }}"
  block:
    - name: Say how the node gets pods again
      ansible.builtin.debug:
        msg: >-
          node {{ __uncordon_node }}: scheduling: found an unfinished {{ __drain.owner }}, expected a node that has passed
          its probe pod [CordonedNode]. It stays cordoned. Correct the error above, and run the same command again.
      when: __uncordon_must_wait | bool

    - name: Record that the node has to pass the probe first
      kubeadm.ha.node_drain:
        name: "{{ __uncordon_node }}"
        state: noted
        hook: "{{ __drain.owner }}:probe"
      delegate_to: "{{ __drain.api_host }}"
      when: __uncordon_must_wait | bool

    - name: Uncordon the node, unless it was cordoned before
      kubeadm.ha.node_drain:
        name: "{{ __uncordon_node }}"
        owner: "{{ __drain.owner }}"
        state: schedulable
      delegate_to: "{{ __drain.api_host }}"
      when: not __uncordon_must_wait | bool
