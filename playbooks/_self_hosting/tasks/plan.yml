---
- name: Check the variables
  kubeadm.ha.internal.self_hosting_check:
    state: "{{ self_hosting_state | default('daemon_sets') }}"
    timeout_seconds: "{{ self_hosting_timeout_seconds | default(300) }}"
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

- name: Plan the change
  kubeadm.ha.internal.self_hosting_plan:
    scope: "{{ ansible_play_hosts_all }}"
    observation: __self_hosting_look
  run_once: true
