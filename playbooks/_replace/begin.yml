---
- name: Record the replacement
  hosts: replace_api_host
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Record the hosts, so that health.yml and a later run know of them
      kubeadm.ha.internal.replacement_record:
        step: begin
        entries: "{{ replace_made.entries }}"
      delegate_to: "{{ replace_made.api_host }}"

    - name: Pass taints on to the spare machines
      ansible.builtin.import_tasks: tasks/taints.yml
      vars:
        __former_hosts: "{{ replace_made.removed }}"
        __record_host: "{{ replace_made.api_host }}"
