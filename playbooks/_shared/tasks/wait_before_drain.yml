---
# __drain_nodes_return is false for a removal. drain.yml describes __drain.
- name: End a run that has lost a host or its lease
  kubeadm.ha.internal.operation:
    step: gate
  run_once: true

# The result lists the workloads on these nodes, for wait_for_workloads.yml.
- name: Wait until the cluster can spare these hosts
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    nodes: "{{ __drain.healthy }}"
    members: "{{ __drain.members | default(omit) }}"
    external_etcd: "{{ __drain.external_etcd | default(omit) }}"
    ready: "{{ __drain_nodes_return }}"
    leaders: "{{ __drain_nodes_return }}" # the previous host may have run the leaders
    drains: "{{ ansible_play_batch | select('in', __drain.names) | map('extract', __drain.names) | list }}"
    timeout_seconds: 300
  delegate_to: "{{ __drain.api_host }}"
  run_once: true
  register: __drain_before
