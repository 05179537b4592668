---
# For operations that also work with an inventory that does not describe the cluster.
- name: Wait for other runs
  ansible.builtin.import_tasks: lease.yml

- name: Look for unfinished work
  kubeadm.ha.node_info:
    endpoint: "{{ lookup('kubeadm.ha.endpoint', errors='ignore') or '127.0.0.1:6443' }}"
    version: "{{ cluster_kubernetes_version | default('1.20.0', true) }}"
    etcd_data_dir: "{{ cluster_etcd_data_dir | default(omit, true) }}"
    etcd_client_port: "{{ cluster_etcd_client_port | default(omit, true) }}"
  register: __operation_observation
  ignore_unreachable: true # the operation decides which hosts it needs
  ignore_errors: true # noqa: ignore-errors
  when: inventory_hostname in cluster_plan_control_plane + cluster_plan_etcd

- name: Check the state of the cluster
  kubeadm.ha.operation:
    step: check
  run_once: true
