---
- name: Join the node as a control plane or a worker
  ansible.builtin.include_role:
    name: "kubeadm.ha.{{ cluster_plan_made.hosts[inventory_hostname].join_role }}"
  vars:
    __control_plane_join_has_files: true
    control_plane_join_credentials: "{{ cluster_join_credentials }}"
    control_plane_join_node_name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
    control_plane_join_address: "{{ cluster_plan_made.hosts[inventory_hostname].address }}"
    control_plane_join_node_ip: "{{ cluster_plan_made.hosts[inventory_hostname].node_ip }}"
    control_plane_join_resolv_conf: "{{ cluster_plan_made.hosts[inventory_hostname].resolv_conf }}"
    control_plane_join_external_etcd: "{{ cluster_plan_made.etcd.external }}"
    worker_join_credentials: "{{ cluster_join_credentials }}"
    worker_join_node_name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
    worker_join_node_ip: "{{ cluster_plan_made.hosts[inventory_hostname].node_ip }}"
    worker_join_resolv_conf: "{{ cluster_plan_made.hosts[inventory_hostname].resolv_conf }}"
    __control_plane_join_plan: "{{ cluster_plan_made.hosts[inventory_hostname] }}"
    __worker_join_plan: "{{ cluster_plan_made.hosts[inventory_hostname] }}"
