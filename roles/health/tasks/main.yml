---
- name: Run a probe pod on each node
  ansible.builtin.include_tasks: probe.yml
  when: health_probe_pods | bool and not ansible_check_mode

- name: Read the last backup again
  kubeadm.ha.internal.latest_snapshot:
    step: verify
  register: __health_backup
  timeout: 300 # a dead NFS server blocks its readers
  ignore_unreachable: true # the report names a backup that no host has read
  ignore_errors: true # noqa: ignore-errors
  when: lookup('ansible.builtin.vars', health_observation, default={}).backup.installed | default(false)

- name: Evaluate the health of the cluster, and write the report
  kubeadm.ha.internal.health_report:
    control_plane: "{{ health_control_plane }}"
    workers: "{{ health_workers }}"
    load_balancers: "{{ health_load_balancers }}"
    etcd: "{{ health_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: "{{ health_observation }}"
    outside_scope: "{{ health_outside }}"
    looked_since: "{{ health_looked_since }}"
    directory: "{{ health_directory | default(omit, true) }}"
    snapshot_directory: "{{ health_snapshot_directory | default(omit, true) }}"
    probes: "{{ '__health_tried' if health_probe_pods | bool and not ansible_check_mode else omit }}"
    probes_end: "{{ __health_ended.findings | default([]) }}"
    waivers: "{{ health_waivers }}"
    fail_on: "{{ health_fail_on | default('fail', true) }}"
  run_once: true
  register: __health_made

- name: Return the report to AWX and other programs
  ansible.builtin.set_stats:
    data:
      health_result: "{{ __health_made.report }}"
  run_once: true

- name: Make the support bundle
  ansible.builtin.include_tasks: bundle.yml
  when: health_bundle | bool
  run_once: true

- name: Fail according to health_fail_on
  ansible.builtin.fail:
    msg: >-
      cluster: health: found the status {{ __health_made.report.status }}, expected pass [NeedsAttention].
      Do what the report above advises.
  when: __health_made.fails
  run_once: true
