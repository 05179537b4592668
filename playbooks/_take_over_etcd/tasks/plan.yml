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

- name: Print the plan
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }}: {{ 'move etcd to a static pod' if __take_over_etcd.stacked is defined else 'nothing to do' }}"
