---
- name: Check the variables before the first connection
  kubeadm.ha.internal.reset_variables:
    scope: "{{ ansible_play_hosts_all }}"
  delegate_to: localhost # a host's own connection variables can have undefined names
  run_once: true

- name: Wait for other runs
  ansible.builtin.import_tasks: ../../_shared/tasks/lease.yml

- name: Check all hosts
  kubeadm.ha.node_info:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    version: "{{ cluster_kubernetes_version }}"
    node_name: "{{ cluster_node_name | default(omit, true) }}"
    etcd_data_dir: "{{ cluster_etcd_data_dir | default(omit, true) }}"
    etcd_client_port: "{{ cluster_etcd_client_port | default(omit, true) }}"
  register: __reset_observation
  ignore_unreachable: true # the plan reports all hosts that do not answer
  failed_when: false # the plan reports the errors of all hosts

- name: List what a reset would remove
  kubeadm.ha.kubeadm_reset:
    cluster_id: "{{ reset_confirm | default(omit, true) }}"
    cri_socket: >-
      {{ cluster_container_runtime | default('containerd', true)
      | kubeadm.ha.cri_socket(cluster_kubernetes_version, cluster_cri_socket | default(none, true)) }}
    etcd_data_dir: >-
      {{ '' if cluster_etcd_endpoints | default([], true) else
      cluster_etcd_data_dir | default(cluster_configuration.etcd.local.dataDir | default('/var/lib/etcd', true), true) }}
    load_balancer: "{{ inventory_hostname in cluster_plan_load_balancers }}"
    node: "{{ inventory_hostname in cluster_plan_control_plane + cluster_plan_workers + cluster_plan_etcd }}"
    keep_snapshots: "{{ reset_keep_snapshots | default(false) }}"
  check_mode: true
  changed_when: false
  register: __reset_preview
  ignore_unreachable: true # the plan reports all hosts that do not answer
  failed_when: false # the plan reports the errors of all hosts

- name: Check hosts outside of this run on which the cluster may keep running
  kubeadm.ha.node_info:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    version: "{{ cluster_kubernetes_version }}"
    node_name: "{{ hostvars[item].cluster_node_name | default(omit, true) }}"
    etcd_data_dir: "{{ hostvars[item].cluster_etcd_data_dir | default(omit, true) }}"
    etcd_client_port: "{{ hostvars[item].cluster_etcd_client_port | default(omit, true) }}"
  loop: "{{ (cluster_plan_control_plane + cluster_plan_etcd) | difference(ansible_play_hosts_all) | sort }}"
  delegate_to: "{{ item }}"
  run_once: true
  register: __reset_outside
  ignore_unreachable: true # only hosts that answer can run the cluster
  # With run_once, Ansible would stop the run without a message if a host does not answer.
  ignore_errors: true # noqa: ignore-errors

- name: Plan the reset
  kubeadm.ha.internal.reset_plan:
    confirm: "{{ reset_confirm | default('') }}"
    scope: "{{ ansible_play_hosts_all }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    observation: __reset_observation
    preview: __reset_preview
    outside_scope: "{{ __reset_outside.results | default([]) }}"
  run_once: true
  register: reset_plan_made
