---
- name: Read the state of every host, and whether it needs a reboot
  ansible.builtin.import_tasks: ../../_shared/tasks/observe.yml
  vars:
    __cluster_plan_reboot: true # see plugins/plugin_utils/_operations/reboot/questions.py

- name: Plan the reboots
  kubeadm.ha.internal.reboot_plan:
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: __cluster_plan_observation
    outside_scope: "{{ __cluster_plan_outside.results }}"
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
