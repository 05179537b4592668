---
# The plan of a restore puts the hosts into these groups:
#   restore_hosts                     all hosts that answer
#   restore_data, restore_first       the host of the first etcd member, and the first control plane
#   restore_receives                  hosts that get files of the snapshot
#   restore_stops, restore_saves      if etcd has a quorum: the control planes, and the host that saves the present state
#   restore_cleared                   hosts that are built again; restore_other_version has the workers with other binaries
#   restore_staying                   workers that only connect again
- name: Use the plan of the restore
  hosts: restore_hosts:recover_returned
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Pass the plan of the restore to the plays of site.yml
      ansible.builtin.set_fact:
        cluster_plan_made: "{{ recover_made.restore.build if groups.restore_hosts is defined else cluster_plan_made }}"
        __kubernetes_packages_restores: true
      run_once: true

- name: Mark workers that get other binaries
  hosts: restore_other_version
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Record that the worker has to join again
      kubeadm.ha.internal.cluster_restore:
        step: mark
        plan: "{{ recover_made.restore.plan }}"
        host: "{{ recover_made.restore.hosts[inventory_hostname] }}"
