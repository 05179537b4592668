---
- name: Check the variables
  kubeadm.ha.internal.reset_plan:
    scope: "{{ ansible_play_hosts_all }}"
  delegate_to: localhost # a host's own connection variables can have undefined names
  run_once: true

- name: Check all hosts
  kubeadm.ha.node_info:
    endpoint: "{{ reset_plan_endpoint }}"
    version: "{{ reset_plan_kubernetes_version }}"
    node_name: "{{ cluster_node_name | default(omit, true) }}"
    etcd_data_dir: "{{ cluster_etcd_data_dir | default(omit, true) }}"
    etcd_client_port: "{{ cluster_etcd_client_port | default(omit, true) }}"
  register: __reset_plan_look
  ignore_unreachable: true # the plan reports all hosts that do not answer
  failed_when: false # the plan reports the errors of all hosts

- name: List what a reset would remove
  kubeadm.ha.kubeadm_reset:
    cluster_id: "{{ reset_plan_confirm | default(omit, true) }}"
    cri_socket: "{{ reset_plan_cri_socket }}"
    etcd_data_dir: "{{ reset_plan_etcd_data_dir }}"
    load_balancer: "{{ inventory_hostname in reset_plan_load_balancers }}"
    node: "{{ inventory_hostname in __reset_plan_nodes | default([inventory_hostname]) }}"
    keep_snapshots: "{{ __reset_plan_keep_snapshots | default(false) }}"
  check_mode: true
  changed_when: false
  register: __reset_plan_preview
  ignore_unreachable: true # the plan reports all hosts that do not answer
  failed_when: false # the plan reports the errors of all hosts

- name: Check hosts outside of this run on which the cluster may keep running
  kubeadm.ha.node_info:
    endpoint: "{{ reset_plan_endpoint }}"
    version: "{{ reset_plan_kubernetes_version }}"
    node_name: "{{ hostvars[item].cluster_node_name | default(omit, true) }}"
    etcd_data_dir: "{{ hostvars[item].cluster_etcd_data_dir | default(omit, true) }}"
    etcd_client_port: "{{ hostvars[item].cluster_etcd_client_port | default(omit, true) }}"
  loop: "{{ reset_plan_outside | difference(ansible_play_hosts_all) | sort }}"
  delegate_to: "{{ item }}"
  run_once: true
  register: __reset_plan_outside
  ignore_unreachable: true # only hosts that answer can run the cluster
  # With run_once, Ansible would stop the run without a message if a host does not answer.
  ignore_errors: true # noqa: ignore-errors

- name: Plan the reset
  kubeadm.ha.internal.reset_plan:
    confirm: "{{ reset_plan_confirm }}"
    scope: "{{ ansible_play_hosts_all }}"
    load_balancers: "{{ reset_plan_load_balancers }}"
    look: __reset_plan_look
    preview: __reset_plan_preview
    outside_scope: "{{ __reset_plan_outside.results | default([]) }}"
  run_once: true
  register: reset_plan_made
