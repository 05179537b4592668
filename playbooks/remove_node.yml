---
# plugins/plugin_utils/_operations/remove_node/plan.py has the steps.
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: remove_node
    __operation_plan: _remove_node/tasks/plan.yml

- name: Remove the hosts, one after the other
  ansible.builtin.import_playbook: _remove_node/hosts.yml

- name: Renew the kubeconfigs, and print the summary
  ansible.builtin.import_playbook: _remove_node/finish.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
