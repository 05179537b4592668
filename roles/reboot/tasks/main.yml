---
- name: Find out which hosts need a reboot
  kubeadm.ha.reboot_info:
    updates: "{{ reboot_update }}"
  register: __reboot_info
  ignore_unreachable: true # the plan names every host that does not answer
  # The plan also reports failed checks.
  ignore_errors: true # noqa: ignore-errors

- name: Plan the reboots
  kubeadm.ha.internal.reboot_plan:
    control_plane: "{{ reboot_control_plane }}"
    workers: "{{ reboot_workers }}"
    load_balancers: "{{ reboot_load_balancers }}"
    etcd: "{{ reboot_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: "{{ reboot_observation }}"
    outside_scope: "{{ reboot_outside }}"
    info: __reboot_info
    force: "{{ reboot_force }}"
    batch: "{{ '1' if reboot_batch in ('', none) else reboot_batch }}"
    max_nodes: "{{ '' if reboot_max_nodes is none else reboot_max_nodes }}"
    include_load_balancers: "{{ reboot_include_load_balancers }}"
  run_once: true
  register: reboot_made

- name: Check that the cluster can move the pods of a drained node
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    ready: false
    leaders: true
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
  ansible.builtin.group_by:
    key: "{{ item }}"
  loop: "{{ reboot_made.groups[inventory_hostname] }}"
  changed_when: false # changes only the in-memory inventory, not the host
