---
# The only drain. drain_and_return.yml and drain_for_removal.yml list the steps around it.
# Each step reads the variable __drain, which describes the operation:
#   owner      the name of the operation, which the node records with the cordon
#   api_host   the control plane from which the API is called
#   names      the node name of each host; an etcd host has none
#   healthy    the nodes that have to be Ready before the drain
#   seconds    the timeout for the drain, and for the return of the workloads
# An upgrade and a reboot also pass the other values of their plan, such as nodes, cordoned, members, hooks and turns.
# With merge, an upgrade has chosen the batches itself, and answers for the workloads without a budget.
# A change of the pod network adds the witnesses of each host and the fatal_warnings, for probe.yml.
- name: Drain the node
  kubeadm.ha.node_drain:
    name: "{{ __drain.names[inventory_hostname] }}"
    owner: "{{ __drain.owner }}"
    timeout_seconds: "{{ __drain.seconds }}"
    delete_pods: "{{ lookup('kubeadm.ha.operation', note='unmanaged_pods') or [] }}"
    force: "{{ lookup('kubeadm.ha.operation', note='forces_drains') is truthy }}"
    after: >-
      {{ ansible_play_batch[: ansible_play_batch.index(inventory_hostname)] | map('extract', __drain.names) | list
      if __drain.merge | default({}) else omit }}
    workloads: "{{ __drain_before.workloads if __drain.merge | default({}) else omit }}"
  delegate_to: "{{ __drain.api_host }}"
  register: __drain_done
  when: inventory_hostname in __drain.names
