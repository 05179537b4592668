---
- name: Check the inventory
  ansible.builtin.import_tasks: ../../_shared/tasks/check_inventory.yml

- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/read_hosts.yml

- name: Run a probe pod on each node
  ansible.builtin.include_tasks: probe_pods.yml
  when: health_probe_pods | default(false) | bool and not ansible_check_mode
  run_once: "{{ not health_probe_pods | default(false) | bool or ansible_check_mode }}" # each skip would start a process

- name: Read the last backup again
  ansible.builtin.import_role:
    name: kubeadm.ha.snapshot
    tasks_from: _verify
    rolespec_validate: false
    public: false
  vars:
    __snapshot_has_timer: "{{ __cluster_plan_observation.backup.installed | default(false) }}"

- name: Evaluate the health of the cluster, and write the report
  kubeadm.ha.internal.health_report:
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: __cluster_plan_observation
    outside_scope: "{{ __cluster_plan_outside.results }}"
    looked_since: "{{ cluster_plan_check.checked_at }}"
    directory: "{{ health_directory | default(omit, true) }}"
    snapshot_directory: "{{ snapshot_directory | default(inventory_dir ~ '/.snapshots', true) }}"
    probes: "{{ '__health_tried' if health_probe_pods | default(false) | bool and not ansible_check_mode else omit }}"
    probes_end: "{{ __health_ended.findings | default([]) }}"
    waivers: "{{ health_waivers | default({}) }}"
    fail_on: "{{ health_fail_on | default('fail', true) }}"
  run_once: true
  register: __health_made

- name: Return the report to AWX and other programs
  ansible.builtin.set_stats:
    data:
      health_result: "{{ __health_made.report }}"
  run_once: true

- name: Make the support bundle
  ansible.builtin.include_tasks: support_bundle.yml
  when: health_bundle | default(false) | bool
  run_once: true

- name: Fail according to health_fail_on
  ansible.builtin.fail:
    msg: >-
      cluster: health: found the status {{ __health_made.report.status }}, expected pass [NeedsAttention].
      Do what the report above advises.
  when: __health_made.fails
  run_once: true
