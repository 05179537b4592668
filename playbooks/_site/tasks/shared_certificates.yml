---
- name: Copy the certificates
  ansible.builtin.import_role:
    name: kubeadm.ha.control_plane_join
    tasks_from: certificates
  vars:
    control_plane_join_exporter: "{{ cluster_plan_made.api_host }}"
    control_plane_join_ca_hash: "{{ cluster_plan_made.ca or '' }}"
    control_plane_join_external_etcd: "{{ cluster_plan_made.etcd.external }}"
    control_plane_join_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"
