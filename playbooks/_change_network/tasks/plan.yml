---
- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/observe.yml

- name: Read the policies, the addresses in use, and how far a change has come
  kubeadm.ha.internal.network_change:
    step: look
  register: __change_network_look
  ignore_unreachable: true # the plan names every host that does not answer
  ignore_errors: true # noqa: ignore-errors - and it needs only one control plane
  when: inventory_hostname in cluster_plan_control_plane

- name: Plan the change of the pod network
  kubeadm.ha.internal.change_network_plan:
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: __cluster_plan_observation
    outside_scope: "{{ __cluster_plan_outside.results }}"
    look: __change_network_look
    batch: "{{ change_network_batch | default(omit) }}"
    max_nodes: "{{ change_network_max_nodes | default(omit) }}"
    confirm: "{{ change_network_confirm | default(omit) }}"
  run_once: true
  register: change_network_made

- name: Check that the cluster can move the pods of a drained node
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    ready: false
    leaders: true
    timeout_seconds: "{{ 20 if ansible_check_mode else omit }}" # a preview does not wait for a cluster to recover
  delegate_to: "{{ change_network_made.api_host }}"
  run_once: true
  check_mode: false # it changes nothing
  when: change_network_made.turns.drains is truthy

- name: Find out what the drains would do to applications
  kubeadm.ha.drain_plan:
    operation: change_network
    batches: "{{ change_network_made.turns.drains }}"
    timeout_seconds: "{{ change_network_drain_timeout_seconds | default(omit) }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  delegate_to: "{{ change_network_made.api_host }}"
  run_once: true
  when: change_network_made.turns.drains is truthy

- name: Put each host into the groups of its steps
  ansible.builtin.import_tasks: ../../_shared/tasks/groups.yml
  vars:
    __operation_groups: "{{ change_network_made.groups }}"
