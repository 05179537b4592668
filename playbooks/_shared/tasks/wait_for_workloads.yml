---
# wait_before_drain.yml registers __drain_before.
- name: Wait until the workloads of the evicted pods are available again
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    workloads: "{{ __drain_before.workloads }}"
    ignored: "{{ __drain.ignored | default(cluster_kubeadm_ignore_preflight_errors | default([], true)) }}"
    timeout_seconds: "{{ __drain.seconds }}"
  delegate_to: "{{ __drain.api_host }}"
  run_once: true
  when: __drain_before.workloads is truthy
