---
- name: latest | Ask the control planes for their cluster and their snapshots
  kubeadm.ha.internal.latest_snapshot:
    step: look
  register: __snapshot_known
  ignore_unreachable: true # no host has to be left
  ignore_errors: true # noqa: ignore-errors

- name: latest | Choose the newest snapshot
  kubeadm.ha.internal.latest_snapshot:
    step: choose
    looks: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__snapshot_known'))) }}"
    cluster_id: "{{ __snapshot_latest_of | default('', true) | string }}"
    has_key: "{{ __snapshot_has_key | default(true) }}"
    src: "{{ __snapshot_named | default(omit, true) }}"
    directory: "{{ __snapshot_directory }}"
  run_once: true
  register: __snapshot_chosen

- name: latest | Fetch the newest snapshot from its host
  kubeadm.ha.internal.latest_snapshot:
    step: fetch
    src: "{{ __snapshot_chosen.src }}"
    dest: "{{ __snapshot_chosen.path }}"
  delegate_to: "{{ __snapshot_chosen.host | default('localhost', true) }}"
  run_once: true
  when: __snapshot_chosen.host is truthy and __snapshot_chosen.local is falsy

- name: latest | Fetch the local backup, encrypted for a key of this run
  kubeadm.ha.internal.local_backup:
    step: fetch
    name: "{{ __snapshot_chosen.local }}"
  delegate_to: "{{ __snapshot_chosen.host | default('localhost', true) }}"
  run_once: true
  register: __snapshot_fetched
  when: __snapshot_chosen.local is truthy

- name: latest | Keep the path of the newest snapshot
  ansible.builtin.set_fact:
    __snapshot_latest: "{{ __snapshot_fetched.path | default(__snapshot_chosen.path) }}"
    __snapshot_key: "{{ __snapshot_fetched.private_key | default('') }}"
  run_once: true
