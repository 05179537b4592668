---
- name: Reset the host
  kubeadm.ha.kubeadm_reset:
    cluster_id: "{{ reset_cluster_id }}"
    cri_socket: "{{ reset_cri_socket }}"
    etcd_data_dir: "{{ reset_etcd_data_dir }}"
    load_balancer: "{{ reset_load_balancer }}"
    node: "{{ reset_node }}"
    keep_snapshots: "{{ reset_keep_snapshots }}"
  register: reset_made

- name: Remove the programs and the container runtime
  ansible.builtin.include_tasks: packages.yml
  when:
    - reset_packages | bool # with -e, it is a string
    - reset_node | bool
