---
- name: Defragment one member after the other, the leader last
  kubeadm.ha.etcd_maintenance:
    force: "{{ etcd_maintenance_force }}"
    timeout_seconds: "{{ etcd_maintenance_timeout_seconds }}"
  delegate_to: "{{ __etcd_maintenance_plan.host }}"
  run_once: true
  register: etcd_maintenance_made

- name: Print a summary
  ansible.builtin.debug:
    msg: "Defragmented: {{ etcd_maintenance_made.defragmented | join(', ') or 'no member' }}."
  when: not ansible_check_mode
  run_once: true
