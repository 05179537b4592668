---
- name: Check the folder
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Refuse a folder that is deleted with the job's container
      ansible.builtin.fail:
        msg: >-
          cluster: snapshot_directory: found {{ snapshot_directory | default('none', true) }}, expected a folder that exists
          outside of the job's container [InvalidVariable]. Set it in the inventory, and expose it to jobs: see docs/awx.md.
      when: snapshot_directory | default('', true) is not directory

- name: Take a snapshot
  ansible.builtin.import_playbook: kubeadm.ha.snapshot
