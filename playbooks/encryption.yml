---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: encryption
    __operation_plan: _encryption/tasks/plan.yml

- name: Change encryption at rest
  hosts: control_plane:!cluster_dead
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Run the remaining stages of the change of encryption
      ansible.builtin.import_role:
        name: kubeadm.ha.encryption
        tasks_from: _apply

    - name: Return the result to AWX and other programs
      ansible.builtin.set_stats:
        data:
          encryption_result:
            stages: "{{ __encryption_made.stages }}"
            key: "{{ __encryption_made.options.target if __encryption_made.stages else none }}"
            secrets_before: "{{ __encryption_made.secrets }}"
      run_once: true

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
