---
- name: Read the state of the control planes and etcd hosts
  ansible.builtin.import_tasks: ../../_shared/tasks/observe_members.yml

- name: Check that the etcd member can move to a static pod
  kubeadm.ha.internal.kubespray_etcd:
    step: check
    control_planes: "{{ ansible_play_hosts_all | length }}"
    cluster_id: "{{ take_over_confirm | default('') | string }}"
    settings: "{{ cluster_configuration.etcd.local | default({}, true) }}"
  any_errors_fatal: true
  register: __take_over_etcd

- name: Plan the move
  kubeadm.ha.internal.take_over_etcd_plan:
    scope: "{{ ansible_play_hosts_all }}"
    observation: __take_over_etcd
  run_once: true
