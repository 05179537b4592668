---
- name: Check that the spare machines have joined
  hosts: control_plane:workers:load_balancers:etcd:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: End a run that has lost a host or its lease
      kubeadm.ha.internal.operation:
        step: gate
      delegate_to: localhost
      run_once: true

# The hosts of a batch are at the same stage. Either all of them have a spare, or none has.
- name: Replace the hosts
  hosts: "{{ lookup('kubeadm.ha.operation', turns='hosts') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  serial: "{{ lookup('kubeadm.ha.operation', turns='sizes') }}"
  max_fail_percentage: 0
  vars_files: [../_shared/vars/living_hosts.yml]
  vars:
    __turn: "{{ replace_made.turns[inventory_hostname] }}"
    __turn_nodes: "{{ ansible_play_batch | map('extract', replace_made.turns, 'node') | select | list }}"
    __turn_seconds: "{{ replace_drain_timeout_seconds | default(300) }}"
  tasks:
    - name: End a run that has lost a host or its lease
      kubeadm.ha.internal.operation:
        step: gate
      delegate_to: localhost
      run_once: true

    - name: Take the host out of the cluster
      ansible.builtin.include_tasks: tasks/leave.yml
      when: __turn.stage != 'reinstalled'

    - name: Install a new system
      ansible.builtin.include_tasks: tasks/reinstall.yml
      when: __turn.stage != 'reinstalled' and __turn.spare is falsy

    - name: Bring the host back
      ansible.builtin.include_tasks: tasks/return.yml
      when: __turn.spare is falsy

    - name: Record that the hosts are replaced
      kubeadm.ha.internal.replacement_record:
        step: done
        hosts: "{{ ansible_play_batch }}"
      delegate_to: "{{ __turn.api_host }}"
      run_once: true

    - name: Leave the former machines out of the rest of the run
      ansible.builtin.group_by:
        key: cluster_dead
      changed_when: false # only the inventory in memory changes
      when: __turn.spare is truthy
