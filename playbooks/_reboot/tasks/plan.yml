---
- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/observe.yml

- name: Find out which hosts need a reboot
  kubeadm.ha.reboot_info:
    updates: "{{ reboot_update | default(false) }}"
    security_updates: "{{ reboot_security_update | default(false) }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  register: __reboot_info
  ignore_unreachable: true # the plan names every host that does not answer
  ignore_errors: true # noqa: ignore-errors - and every failed check

- name: Compare what these hosts have now with what their boot will bring back
  kubeadm.ha.internal.next_boot:
    addresses: >-
      {{ [__cluster_plan_observation.address, __cluster_plan_observation.machine.second_address,
      ansible_host | default(inventory_hostname)] | select }}
  register: __reboot_next_boot
  ignore_unreachable: true # the plan names every host that does not answer
  ignore_errors: true # noqa: ignore-errors - and every failed check
  when:
    - __cluster_plan_observation.address is defined and __reboot_info.reasons is defined
    - reboot_force | default(false) | bool or __reboot_info.reasons is truthy or __reboot_info.updates_with_reboot is truthy

- name: Plan the reboots
  kubeadm.ha.internal.reboot_plan:
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: __cluster_plan_observation
    outside_scope: "{{ __cluster_plan_outside.results }}"
    info: __reboot_info
    next_boot: __reboot_next_boot
    installs_updates: "{{ reboot_update | default(false) | bool or reboot_security_update | default(false) | bool }}"
    force: "{{ reboot_force | default(omit) }}"
    batch: "{{ reboot_batch | default(omit) }}"
    max_nodes: "{{ reboot_max_nodes | default(omit) }}"
    include_load_balancers: "{{ reboot_include_load_balancers | default(omit) }}"
  run_once: true
  register: reboot_made

- name: Check that the cluster can move the pods of a drained node
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    ready: false
    leaders: true
    timeout_seconds: "{{ 20 if ansible_check_mode else omit }}" # a preview does not wait for a cluster to recover
  delegate_to: "{{ reboot_made.api_host }}"
  run_once: true
  check_mode: false # it changes nothing
  when: reboot_made.hosts | length > 0

- name: Find out what the drains would do to applications
  kubeadm.ha.drain_plan:
    operation: reboot
    batches: "{{ reboot_made.turns.drains }}"
    timeout_seconds: "{{ reboot_drain_timeout_seconds | default(omit) }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  delegate_to: "{{ reboot_made.api_host }}"
  run_once: true
  when: reboot_made.turns.drains | length > 0

- name: Put each host into the groups of its steps
  ansible.builtin.import_tasks: ../../_shared/tasks/groups.yml
  vars:
    __operation_groups: "{{ reboot_made.groups }}"
