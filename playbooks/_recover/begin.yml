---
- name: Delete snapshots that earlier runs have decrypted
  hosts: control_plane:etcd:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Delete the decrypted snapshot
      ansible.builtin.import_tasks: tasks/delete_decrypted_snapshot.yml

# A playbook of the user can import site.yml before this one. Its registered plan would win against the variables of a play.
- name: Forget the plan of an earlier build
  hosts: control_plane:workers:etcd:load_balancers:!cluster_dead
  gather_facts: false
  tasks:
    - name: Put the plan of the restore in its place
      ansible.builtin.set_fact:
        cluster_plan_made: "{{ recover_made.restore.build }}"
      run_once: true
      when: recover_made.is_restore and cluster_plan_made is defined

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
