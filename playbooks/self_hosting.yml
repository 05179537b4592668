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

    - name: Refuse a run whose control planes are all dead
      ansible.builtin.import_tasks: tasks/need_hosts.yml

# Without any_errors_fatal, which would end the run before it names the hosts that do not answer.
- name: Plan
  hosts: control_plane:!cluster_dead
  gather_facts: false
  vars:
    __self_hosting_looks: "{{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, '__self_hosting_look'))) }}"
  tasks:
    - name: Refuse an unknown state
      ansible.builtin.fail:
        msg: >-
          cluster: self_hosting_state: found {{ self_hosting_state }}, expected daemon_sets or static_pods [InvalidVariable].
          Correct it.
      when: self_hosting_state | default('daemon_sets') not in ['daemon_sets', 'static_pods']
      run_once: true

    - name: Refuse a timeout that is no number
      ansible.builtin.fail:
        msg: >-
          cluster: self_hosting_timeout_seconds: found {{ self_hosting_timeout_seconds }}, expected whole seconds, such as 300
          [InvalidVariable]. Correct it.
      when: self_hosting_timeout_seconds is defined and self_hosting_timeout_seconds | string is not match('[0-9]+$')
      run_once: true

    - name: Refuse a limit that leaves out control planes
      ansible.builtin.fail:
        msg: >-
          cluster: --limit: found {{ __self_hosting_left_out | join(', ') }} left out, expected all control planes [HostLeftOut].
          Run without --limit. Put dead hosts into the group cluster_dead.
      when: __self_hosting_left_out is truthy
      run_once: true
      vars:
        __self_hosting_left_out: "{{ groups.control_plane | difference(ansible_play_hosts_all + groups.cluster_dead | default([])) | sort }}"

    - name: Look at each control plane
      kubeadm.ha.self_hosting: &options
        state: "{{ self_hosting_state | default('daemon_sets') }}"
        confirm: "{{ self_hosting_confirm | default('') }}"
        timeout_seconds: "{{ self_hosting_timeout_seconds | default(omit) }}"
      check_mode: true
      diff: false
      changed_when: false # the task only reads the state
      failed_when: false # the next task reports the errors of all hosts
      ignore_unreachable: true # and the hosts that do not answer
      register: __self_hosting_look

    - name: Refuse with all reasons
      ansible.builtin.fail:
        msg: "{{ (['Nothing was changed.'] + __self_hosting_errors) | join('\n  Error: ') }}"
      when: __self_hosting_errors is truthy
      run_once: true
      vars:
        __self_hosting_failed: "{{ __self_hosting_looks | dict2items | rejectattr('value.steps', 'defined') }}"
        __self_hosting_silent: >-
          : connection: found no answer, expected one [Unreachable]. Start the host. If it is dead, put it into the group cluster_dead.
        __self_hosting_errors: >-
          {{ __self_hosting_failed | selectattr('value.unreachable', 'defined') | map(attribute='key')
             | product([__self_hosting_silent]) | map('join') | list
             + __self_hosting_failed | rejectattr('value.unreachable', 'defined') | map(attribute='value.msg')
             | map('split', '\n') | flatten | unique }}

    - name: Print the plan
      ansible.builtin.debug:
        msg: "{{ inventory_hostname }}: {{ __self_hosting_look.steps | join(', ') or 'nothing to do' }}"

# All at once: the kubelet of one host may need the API server of another one.
- name: Start the control planes that have stopped
  hosts: control_plane:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Start the static pods, and change the host
      kubeadm.ha.self_hosting: *options
      when: not __self_hosting_look.was_ready

- name: Change the other control planes, one at a time
  hosts: control_plane:!cluster_dead
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Change the host
      kubeadm.ha.self_hosting: *options
      when: __self_hosting_look.was_ready
