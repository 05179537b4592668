---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: snapshot
    __operation_plan: _snapshot/tasks/plan.yml

- name: Take a snapshot
  hosts: snapshot_source
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  roles:
    - role: kubeadm.ha.snapshot
      snapshot_etcd_hosts: "{{ groups.etcd | default([]) | difference(groups.cluster_dead | default([])) | sort }}"

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
