---
- name: Copy the files of the control plane
  ansible.builtin.import_role:
    name: kubeadm.ha.control_plane_join
    tasks_from: files
  vars:
    __control_plane_join_planned_files: "{{ cluster_plan_made.planned_files }}"
    control_plane_join_exporter: "{{ cluster_plan_made.api_host }}"
    control_plane_join_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"
