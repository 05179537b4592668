---
- name: Check the groups and the command line
  hosts: "{{ (ansible_limit is defined) | ternary('all', 'localhost') }}"
  connection: local
  gather_facts: false
  tasks:
    - name: Refuse tags
      ansible.builtin.import_tasks: tasks/refuse_tags.yml
      tags: always

    - name: Refuse a run without a control plane
      ansible.builtin.import_tasks: tasks/need_control_plane.yml

- name: Show or change encryption at rest
  hosts: control_plane:!cluster_dead
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Do the stages that are left
      ansible.builtin.import_role:
        name: kubeadm.ha.encryption
        rolespec_validate: false # it would run on each host; the plan checks the same value once

    - name: Return the result to AWX and other programs
      ansible.builtin.set_stats:
        data:
          encryption_result:
            stages: "{{ __encryption_made.stages }}"
            key: "{{ __encryption_made.options.target if __encryption_made.stages else none }}"
            secrets_before: "{{ __encryption_made.secrets }}"
      run_once: true
