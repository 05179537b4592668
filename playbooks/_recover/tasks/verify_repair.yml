---
- name: Note the time, for the comparison of the hosts' clocks
  ansible.builtin.set_fact:
    __recover_looked_since: "{{ now().timestamp() }}"
  run_once: true

- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/read_hosts.yml

- name: Compare the problems with those from before the repair
  kubeadm.ha.internal.recover_verify:
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: __cluster_plan_observation
    looked_since: "{{ __recover_looked_since }}"
    network_objects: "{{ cluster_plan_check.network_objects }}"
    waivers: "{{ health_waivers | default({}, true) }}"
    faults: "{{ recover_made.faults }}"
    skipped_hosts: "{{ recover_made.skipped_hosts }}"
  run_once: true
  register: __recover_checked
