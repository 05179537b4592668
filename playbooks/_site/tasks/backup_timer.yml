---
- name: Install or remove the timer for backups
  ansible.builtin.import_role:
    name: kubeadm.ha.snapshot
    tasks_from: timer
  vars:
    snapshot_etcd_hosts: "{{ groups.etcd | default([]) | difference(groups.cluster_dead | default([])) | sort }}"
    snapshot_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"
    __snapshot_addresses: "{{ cluster_plan_made.control_plane_addresses.values() | list }}"
    __snapshot_lacks: "{{ cluster_plan_made.hosts[inventory_hostname].backup_lacks }}"
    __snapshot_repair: "{{ cluster_plan_made.mode != 'build' }}"
  ignore_errors: "{{ cluster_plan_made.mode != 'build' }}" # noqa: ignore-errors - a repair does not depend on backups
