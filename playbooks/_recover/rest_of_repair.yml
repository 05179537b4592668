---
# Without recover_apply or with --check, all hosts are in the group cluster_dead, so that no play contacts one.
- name: Plan the rest of the repair
  hosts: control_plane:workers:load_balancers:etcd:!cluster_dead:!restore_hosts # a restore has its own plan
  gather_facts: false
  tasks:
    - name: Decide what each host needs
      ansible.builtin.import_role:
        name: kubeadm.ha.cluster_plan
        rolespec_validate: false # it would run on each host before the variables are checked
      vars:
        cluster_plan_control_plane: "{{ groups.control_plane | difference(groups.cluster_dead | default([])) }}"
        cluster_plan_workers: "{{ groups.workers | default([]) | difference(groups.cluster_dead | default([])) }}"
        cluster_plan_load_balancers: "{{ groups.load_balancers | default([]) | difference(groups.cluster_dead | default([])) }}"
        cluster_plan_etcd: "{{ groups.etcd | default([]) | difference(groups.cluster_dead | default([])) }}"
        __cluster_plan_returns: true
