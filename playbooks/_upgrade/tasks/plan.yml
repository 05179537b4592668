---
- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/observe.yml

- name: Plan the upgrade
  ansible.builtin.import_role:
    name: kubeadm.ha.upgrade
    rolespec_validate: false # each host would check the list of all hosts; the check of the inventory has these variables
  vars:
    upgrade_control_plane: "{{ cluster_plan_control_plane }}"
    upgrade_workers: "{{ cluster_plan_workers }}"
    upgrade_load_balancers: "{{ cluster_plan_load_balancers }}"
    upgrade_etcd: "{{ cluster_plan_etcd }}"
    upgrade_observation: __cluster_plan_observation
    upgrade_outside: "{{ __cluster_plan_outside.results }}"
