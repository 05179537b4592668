---
- name: Delete snapshots that earlier runs have decrypted
  hosts: control_plane:etcd:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Delete the decrypted snapshot
      ansible.builtin.import_tasks: tasks/delete_decrypted_snapshot.yml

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
