---
# For operations that also work with an inventory that does not describe the cluster.
- name: Wait for other runs
  ansible.builtin.import_tasks: lease.yml

- name: Check the host for unfinished operations
  kubeadm.ha.node_info:
    endpoint: "{{ lookup('kubeadm.ha.endpoint', errors='ignore') or '127.0.0.1:6443' }}" # required, but not judged without the variable
    version: "{{ cluster_kubernetes_version | default('1.20.0', true) }}" # required; the oldest accepted one
    etcd_data_dir: "{{ cluster_etcd_data_dir | default(omit, true) }}"
    etcd_client_port: "{{ cluster_etcd_client_port | default(omit, true) }}"
  register: __operation_observation
  ignore_unreachable: true # the operation decides which hosts it needs
  ignore_errors: true # noqa: ignore-errors - a failure here must not prevent a renewal
  when: inventory_hostname in cluster_plan_control_plane + cluster_plan_etcd

- name: Check the state of the cluster
  kubeadm.ha.internal.operation:
    step: check
  run_once: true
