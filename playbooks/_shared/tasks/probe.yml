---
# Each host of the batch has to run a pod. __probe has the api_host and the nodes of the batch, and __probe_node is this host's.
# Its witnesses are other hosts with the names of their nodes. Their pods and those of the batch have to reach each other.
- name: Start a probe pod on each node
  kubeadm.ha.internal.pod_probe:
    step: start
    nodes: "{{ __probe.nodes }}"
    witnesses: "{{ (__probe.witnesses | default({})).values() | list }}"
    traffic: "{{ __probe.traffic | default(true) }}"
  delegate_to: "{{ __probe.api_host }}"
  run_once: true
  register: __probe_started

- name: Send requests from the probe pod
  kubeadm.ha.internal.pod_probe:
    step: try
    pod: "{{ __probe_started.pods[__probe_node] | default({}) }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
    fatal_warnings: "{{ __probe.fatal_warnings | default([]) }}"
  register: __probe_tried

- name: Send requests from the probe pods of the witnesses
  kubeadm.ha.internal.pod_probe:
    step: try
    pod: "{{ __probe_started.pods[item.value] | default({}) }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
    fatal_warnings: "{{ __probe.fatal_warnings | default([]) }}"
  loop: "{{ __probe.witnesses | default({}) | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
  delegate_to: "{{ item.key }}"
  run_once: true
  register: __probe_witnessed

- name: Delete the probe pods
  kubeadm.ha.internal.pod_probe:
    step: end
    name: "{{ __probe_started.name }}"
  delegate_to: "{{ __probe.api_host }}"
  run_once: true

- name: Note which nodes have passed
  ansible.builtin.set_fact:
    __probe_is_due: "{{ __probe_errors is truthy }}"
  vars: &errors
    __probe_errors: "{{ ([__probe_tried] + __probe_witnessed.results | default([])) | map(attribute='errors') | select | list }}"

- name: Stop at a node on which pods do not work
  ansible.builtin.fail:
    msg: "{{ __probe_errors | join('\n') }}"
  vars: *errors
  when: __probe_errors is truthy
