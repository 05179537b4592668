---
- name: List or renew certificates
  ansible.builtin.import_playbook: kubeadm.ha.certificates

# Workflows and notifications act on the status of a job.
- name: Set the status of the job
  hosts: etcd:control_plane:workers
  gather_facts: false
  tasks:
    - name: Fail if a list has warnings, or certificates to renew
      ansible.builtin.fail:
        msg: >-
          cluster: certificates: found warnings or certificates that expire soon, expected none [NeedsAttention]. Do what the
          list above advises.
      vars:
        steps: "{{ certificates_made.hosts.values() | map(attribute='groups') | flatten }}"
      when:
        - not (certificates_renew | default(false) | bool or certificates_rotate_ca | default('') is truthy)
        - (steps + certificates_made.warnings_found) is truthy
      run_once: true
