---
- name: Diagnose the cluster again
  vars:
    cluster_plan_control_plane: "{{ groups.control_plane | difference(groups.cluster_dead | default([])) }}"
    cluster_plan_workers: "{{ groups.workers | default([]) | difference(groups.cluster_dead | default([])) }}"
    cluster_plan_load_balancers: "{{ groups.load_balancers | default([]) | difference(groups.cluster_dead | default([])) }}"
    cluster_plan_etcd: "{{ groups.etcd | default([]) | difference(groups.cluster_dead | default([])) }}"
  block:
    - name: Note the time, for the comparison of the hosts' clocks
      ansible.builtin.set_fact:
        __recover_looked_since: "{{ now().timestamp() }}"
      run_once: true

    - name: Read the state of every host
      ansible.builtin.import_role:
        name: kubeadm.ha.cluster_plan
        tasks_from: _observe
        rolespec_validate: false # it would run on each host

    - name: Compare the problems with those from before the repair
      kubeadm.ha.internal.recover_plan:
        control_plane: "{{ cluster_plan_control_plane }}"
        workers: "{{ cluster_plan_workers }}"
        load_balancers: "{{ cluster_plan_load_balancers }}"
        etcd: "{{ cluster_plan_etcd }}"
        scope: "{{ ansible_play_hosts_all }}"
        observation: __cluster_plan_observation
        looked_since: "{{ __recover_looked_since }}"
        network_objects: "{{ cluster_plan_check.network_objects }}"
        waivers: "{{ health_waivers | default({}, true) }}"
        repaired:
          faults: "{{ recover_made.faults }}"
          skipped_hosts: "{{ recover_made.skipped_hosts }}"
      run_once: true
      register: __recover_checked
