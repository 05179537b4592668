---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: open_snapshot
    __operation_plan: _open_snapshot/tasks/plan.yml

- name: Open a snapshot
  hosts: "{{ open_snapshot_host | default([], true) }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  roles:
    - role: kubeadm.ha.open_snapshot

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
