---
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

- name: Read the state of the control planes and etcd hosts
  ansible.builtin.import_tasks: ../../_shared/tasks/observe_members.yml

- name: Read how each control plane runs its components
  kubeadm.ha.self_hosting:
    state: "{{ self_hosting_state | default('daemon_sets') }}"
    confirm: "{{ self_hosting_confirm | default('') }}"
    timeout_seconds: "{{ self_hosting_timeout_seconds | default(omit) }}"
  check_mode: true
  diff: false
  changed_when: false # the task only reads the state
  failed_when: false # the next task reports the errors of all hosts
  register: __self_hosting_look

- name: Refuse the change, and list all reasons
  ansible.builtin.fail:
    msg: "{{ (['Nothing was changed.'] + __self_hosting_errors) | join('\n  Error: ') }}"
  when: __self_hosting_errors is truthy
  run_once: true
  vars:
    __self_hosting_errors: >-
      {{ ansible_play_hosts_all | map('extract', hostvars, '__self_hosting_look') | rejectattr('steps', 'defined')
      | map(attribute='msg') | map('split', '\n') | flatten | unique }}

- name: Print the plan
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }}: {{ __self_hosting_look.steps | join(', ') or 'nothing to do' }}"
