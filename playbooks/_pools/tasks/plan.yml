---
- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/observe.yml
  vars:
    __cluster_plan_rolling: false

- name: Read the state of the pools on the control planes that answer
  when: inventory_hostname in cluster_plan_control_plane and __cluster_plan_observation.kubeadm_files | default([]) is truthy
  ignore_unreachable: true # the plan uses the other control planes
  ignore_errors: true # noqa: ignore-errors
  block:
    - name: Read the record and the tokens
      kubeadm.ha.internal.pool_info:
        names: "{{ cluster_pools | default({}, true) | list }}"
      register: __pools_info

    - name: Compare the approver
      ansible.builtin.import_tasks: approver.yml
      check_mode: true
      diff: false
      vars:
        __pools_only_compares: true

- name: Plan the pools
  kubeadm.ha.internal.pools_plan:
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: __cluster_plan_observation
    info: __pools_info
    approver: __pools_approver
    directory: "{{ pools_directory | default('.pools', true) }}"
    revoke: "{{ pools_revoke | default('') }}"
  run_once: true
  register: __pools_made

- name: Put the hosts into the groups of their steps
  ansible.builtin.import_tasks: ../../_shared/tasks/groups.yml
  vars:
    __operation_groups: "{{ __pools_made.groups }}"

- name: Return the pools to AWX and other programs
  ansible.builtin.set_stats:
    data:
      pools_result: "{{ __pools_made.result }}"
  run_once: true
