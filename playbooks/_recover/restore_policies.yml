---
- name: Remove the rules of a kube-router that the restored cluster lacks
  hosts: control_plane:workers:&restore_hosts
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Remove the rules when its pod has ended
      kubeadm.ha.internal.cluster_restore:
        step: policies
        plan: "{{ recover_made.restore.plan }}"
        host: "{{ recover_made.restore.hosts[inventory_hostname] }}"
      when: recover_made.restore.lacks_enforcer
