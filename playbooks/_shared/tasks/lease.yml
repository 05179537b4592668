---
- name: Take the lease on the control planes
  kubeadm.ha.internal.operation:
    step: lease
  loop: "{{ __operation_lease_hosts | default(cluster_plan_control_plane) | sort }}"
  loop_control:
    break_when: __operation_lease.enough | default(true)
  delegate_to: "{{ item }}"
  run_once: true
  register: __operation_lease
