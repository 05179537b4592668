---
- name: Diagnose or repair the cluster
  ansible.builtin.import_playbook: kubeadm.ha.recover

# Workflows and notifications act on the status of a job.
- name: Set the status of the job
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Fail if the diagnosis has found problems
      ansible.builtin.fail:
        msg: "cluster: diagnosis: found the problems above, expected none [NeedsAttention]. Do what the diagnosis advises."
      vars:
        made: "{{ groups.all | map('extract', hostvars, 'recover_made') | select('defined') | first }}" # not of cluster_dead
        failures: "{{ made.findings | rejectattr('status', 'eq', 'warn') | list }}"
      when: not recover_apply | default(false) | bool and (made.cases + made.refusals + failures) is truthy
