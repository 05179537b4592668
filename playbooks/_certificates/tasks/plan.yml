---
- name: Read the state of the control planes and etcd hosts
  ansible.builtin.import_tasks: ../../_shared/tasks/observe_members.yml

- name: List the certificates, and plan their renewal
  ansible.builtin.import_role:
    name: kubeadm.ha.certificates

- name: Check that the pods can restart
  kubeadm.ha.node_info:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    version: "{{ cluster_kubernetes_version }}"
    node_name: "{{ cluster_node_name | default(omit, true) }}"
    etcd_client_port: "{{ cluster_etcd_client_port | default(omit, true) }}"
    health: true
  register: __certificates_observation
  any_errors_fatal: true
  when: "'certificates_look_first' in group_names"

- name: Refuse a renewal that could not finish
  kubeadm.ha.internal.certificates_restart_check:
    scope: "{{ groups.certificates_look_first }}"
    restarting: "{{ certificates_made.restarting }}"
    observation: __certificates_observation
    replaces_ca: "{{ certificates_rotate_ca | default('', true) is truthy }}"
  run_once: true
  when: groups.certificates_look_first is defined
