---
- name: Check the inventory
  ansible.builtin.import_tasks: ../../_shared/tasks/check_inventory.yml

- name: Check the choice of hosts, and their hooks
  kubeadm.ha.internal.replace_input: &input
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    hosts: "{{ replace_hosts | default('') }}"
    batch: "{{ replace_batch | default(omit) }}"
  delegate_to: localhost
  run_once: true

- name: Wait for other runs, so that the plan sees their changes
  ansible.builtin.import_tasks: ../../_shared/tasks/lease.yml

- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/read_hosts.yml
  ignore_errors: true # noqa: ignore-errors - a host can be in the middle of its installation; the plans report the others

- name: Find out whether an earlier run has begun with a host
  kubeadm.ha.internal.replace_input: &observed
    <<: *input
    observation: __cluster_plan_observation
  run_once: true
  register: __replace_earlier

# Afterwards, site.yml would let the hosts join that have left.
- name: Plan the join of the spare machines, and check that hosts can join
  ansible.builtin.include_tasks: ../../_site/tasks/plan_build.yml
  when: not __replace_earlier.has_begun

- name: Plan the replacement
  kubeadm.ha.internal.replace_plan: *observed
  run_once: true
  register: replace_made

- name: Check that the nodes can be deleted, and can register again
  kubeadm.ha.internal.node_obstacles:
    leaving: "{{ replace_made.drains | flatten }}"
    joining: "{{ (replace_made.drains | flatten)[:1] }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  delegate_to: "{{ replace_made.api_host }}"
  run_once: true
  when: replace_made.drains is truthy

- name: Find out what the drains would do to applications
  kubeadm.ha.drain_plan:
    operation: replace
    batches: "{{ replace_made.drains }}"
    with_spare: "{{ replace_made.nodes_with_spare }}"
    timeout_seconds: "{{ replace_drain_timeout_seconds | default(omit) }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  delegate_to: "{{ replace_made.api_host }}"
  run_once: true
  when: replace_made.drains is truthy

- name: Put each host into the groups of its steps
  ansible.builtin.import_tasks: ../../_shared/tasks/groups.yml
  vars:
    __operation_groups: "{{ replace_made.groups }}"
