---
- name: Check the variables
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Refuse tags
      ansible.builtin.import_tasks: tasks/refuse_tags.yml
      tags: always

    - name: Refuse missing variables
      ansible.builtin.fail:
        msg: "{{ missing | join('\n') }}"
      when: missing | length > 0
      vars:
        missing: >-
          {{ ['open_snapshot_host', 'open_snapshot_file', 'open_snapshot_private_key'] | reject('in', vars)
          | map('regex_replace', '(.+)', 'cluster: \\1: found none, expected a value [MissingVariable]. Set it with -e.') }}

- name: Open a snapshot
  hosts: "{{ open_snapshot_host | default([]) }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  roles:
    - role: kubeadm.ha.open_snapshot
