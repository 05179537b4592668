---
- name: Build or change the cluster
  ansible.builtin.import_playbook: kubeadm.ha.site
  vars:
    # In a workflow, AWX passes the result of the job before the approval.
    __operation_approved: >-
      {{ operation_result.digest if operation_result is defined
      and [operation_result.operation, operation_result.status] == ['plan', 'planned'] else '' }}
