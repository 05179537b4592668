---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: certificates
    __operation_plan: _certificates/tasks/plan.yml

- name: Renew the certificates that are due, and restart what uses them
  ansible.builtin.import_playbook: _certificates/renew.yml

- name: Change the CAs of the hosts, in a stage of the CA's replacement
  ansible.builtin.import_playbook: _certificates/rotate_ca.yml

- name: Renew what needs an API server (certificates of kubelets, kubeconfigs)
  ansible.builtin.import_playbook: _certificates/clients.yml

- name: Publish the CAs, in a stage of the CA's replacement
  ansible.builtin.import_playbook: _certificates/publish_ca.yml

- name: Try the nodes, and list the certificates again
  ansible.builtin.import_playbook: _certificates/verify.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
