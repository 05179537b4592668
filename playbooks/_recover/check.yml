---
- name: Check what the repair has left
  hosts: control_plane:workers:load_balancers:etcd:!cluster_dead
  gather_facts: false
  tasks:
    - name: Diagnose the cluster again, if the first diagnosis has found faults
      ansible.builtin.include_tasks: tasks/diagnose_again.yml
      when: recover_made.faults | default({}) is truthy
