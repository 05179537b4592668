---
- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/observe.yml

- name: Plan the reboots
  ansible.builtin.import_role:
    name: kubeadm.ha.reboot
    rolespec_validate: false # each host would check the list of all hosts; the checks of the inventory and of safeguards have these variables
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  vars:
    reboot_control_plane: "{{ cluster_plan_control_plane }}"
    reboot_workers: "{{ cluster_plan_workers }}"
    reboot_load_balancers: "{{ cluster_plan_load_balancers }}"
    reboot_etcd: "{{ cluster_plan_etcd }}"
    reboot_observation: __cluster_plan_observation
    reboot_outside: "{{ __cluster_plan_outside.results }}"
