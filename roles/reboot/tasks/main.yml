---
- name: Find out which hosts need a reboot
  kubeadm.ha.reboot_info:
    updates: "{{ reboot_update }}"
  register: __reboot_info
  ignore_unreachable: true # the plan names every host that does not answer
  # The plan also reports failed checks.
  ignore_errors: true # noqa: ignore-errors

- name: Plan the reboots
  kubeadm.ha.reboot_plan:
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

- name: Warn of pods that nothing creates again after the drain
  kubeadm.ha.node_drain:
    name: "{{ reboot_made.names[inventory_hostname] }}"
    timeout_seconds: "{{ reboot_drain_timeout_seconds | default(omit) }}" # so that a wrong value stops the run here
  delegate_to: "{{ reboot_made.api_host }}"
  throttle: 5 # all hosts run kubectl on one control plane
  check_mode: true
  changed_when: false
  when: inventory_hostname in reboot_made.hosts and inventory_hostname in reboot_made.names

- name: Put each host into the groups of its steps
  ansible.builtin.group_by:
    key: "{{ item }}"
  loop: "{{ reboot_made.groups[inventory_hostname] }}"
  changed_when: false # changes only the in-memory inventory, not the host
