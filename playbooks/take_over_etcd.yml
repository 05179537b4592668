---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: take_over_etcd
    __operation_plan: _take_over_etcd/tasks/plan.yml

- name: Prepare the members of kubespray's etcd
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  module_defaults: &options
    kubeadm.ha.internal.kubespray_etcd:
      cluster_id: "{{ take_over_confirm | default('') | string }}"
      settings: "{{ cluster_configuration.etcd.local | default({}, true) }}"
  tasks:
    - name: Create the certificates of the etcd member, and pull the image of etcd
      kubeadm.ha.internal.kubespray_etcd:
        step: prepare
        recorded: "{{ __take_over_etcd.recorded | default('{}') | from_yaml }}"

- name: Move the etcd members to static pods, one at a time
  hosts: control_plane
  gather_facts: false
  order: sorted # after an interruption, the next run continues with the same host
  serial: 1
  max_fail_percentage: 0
  module_defaults: *options
  tasks:
    - name: Replace the etcd service with a static pod
      kubeadm.ha.internal.kubespray_etcd:
        step: move

- name: Let the API servers use their own members, one at a time
  hosts: control_plane
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Restart the API server
      kubeadm.ha.control_plane_settings:
        cluster: "{{ __take_over_etcd.stacked | from_yaml }}"
      when: __take_over_etcd.stacked is defined

- name: Record the stacked etcd
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  module_defaults: *options
  tasks:
    - name: Change kubeadm-config
      kubeadm.ha.internal.kubespray_etcd:
        step: record
      run_once: true

    - name: Print what is left to do
      ansible.builtin.debug:
        msg: The cluster has a stacked etcd. If the inventory has variables cluster_etcd_*, delete them.
      when: not ansible_check_mode or __take_over_etcd.stacked is not defined
      run_once: true

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
