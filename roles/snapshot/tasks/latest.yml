---
- name: latest | Ask the control planes for their cluster and their snapshots
  kubeadm.ha.latest_snapshot:
    step: look
  register: __snapshot_known
  ignore_unreachable: true # no host has to be left
  ignore_errors: true # noqa: ignore-errors

- name: latest | Choose the newest snapshot
  kubeadm.ha.latest_snapshot:
    step: choose
    looks: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__snapshot_known'))) }}"
    cluster_id: "{{ __snapshot_latest_of | default('', true) | string }}"
    directory: "{{ __snapshot_directory }}"
  run_once: true
  register: __snapshot_chosen

- name: latest | Fetch the newest snapshot from its host
  kubeadm.ha.latest_snapshot:
    step: fetch
    src: "{{ __snapshot_chosen.src }}"
    dest: "{{ __snapshot_chosen.path }}"
  delegate_to: "{{ __snapshot_chosen.host | default('localhost', true) }}"
  run_once: true
  when: __snapshot_chosen.host is truthy

- name: latest | Keep the path of the newest snapshot
  ansible.builtin.set_fact:
    __snapshot_latest: "{{ __snapshot_chosen.path }}"
  run_once: true
