---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: self_hosting
    __operation_plan: _self_hosting/tasks/plan.yml

# All at once: the kubelet of one host may need the API server of another one.
- name: Start the control planes that have stopped
  hosts: control_plane:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Start the static pods, and bring the control plane to self_hosting_state
      kubeadm.ha.self_hosting: &options
        state: "{{ self_hosting_state | default('daemon_sets') }}"
        confirm: "{{ self_hosting_confirm | default('') }}"
        timeout_seconds: "{{ self_hosting_timeout_seconds | default(omit) }}"
      when: not __self_hosting_look.was_ready

- name: Change the other control planes, one at a time
  hosts: control_plane:!cluster_dead
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Bring the control plane to self_hosting_state
      kubeadm.ha.self_hosting: *options
      when: __self_hosting_look.was_ready

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
