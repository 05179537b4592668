---
- name: Read the state of every host
  ansible.builtin.import_role:
    name: kubeadm.ha.cluster_plan
    tasks_from: look
    rolespec_validate: false # it would run on each host before the variables are checked

- name: Report the health of the cluster
  ansible.builtin.import_role:
    name: kubeadm.ha.health
    rolespec_validate: false # it would run on each host; the module checks the same values once
  vars:
    health_control_plane: "{{ cluster_plan_control_plane }}"
    health_workers: "{{ cluster_plan_workers }}"
    health_load_balancers: "{{ cluster_plan_load_balancers }}"
    health_etcd: "{{ cluster_plan_etcd }}"
    health_observation: __cluster_plan_observation
    health_outside: "{{ __cluster_plan_outside.results }}"
    health_looked_since: "{{ cluster_plan_check.checked_at }}"
    health_snapshot_directory: "{{ snapshot_directory | default(inventory_dir ~ '/.snapshots', true) }}"
