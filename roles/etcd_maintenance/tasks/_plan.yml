---
- name: Read the state of etcd from the first control plane that reaches it
  kubeadm.ha.etcd_maintenance:
    force: "{{ etcd_maintenance_force }}"
  check_mode: true
  changed_when: false # the task only reads the state
  loop: "{{ ansible_play_hosts_all }}"
  loop_control:
    break_when: __etcd_maintenance_look.plan is defined
  delegate_to: "{{ item }}"
  run_once: true
  register: __etcd_maintenance_look
  ignore_unreachable: true # one control plane is enough
  ignore_errors: true # noqa: ignore-errors

- name: Plan the defragmentation
  kubeadm.ha.internal.etcd_maintenance_plan:
    observation: __etcd_maintenance_look
  run_once: true
  register: __etcd_maintenance_plan
