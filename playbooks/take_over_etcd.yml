---
# Ansible skips a play without hosts silently.
- name: Check the inventory
  hosts: "{{ (ansible_limit is defined) | ternary('all', 'localhost') }}"
  connection: local
  gather_facts: false
  tasks:
    - name: Refuse tags
      ansible.builtin.import_tasks: tasks/refuse_tags.yml
      tags: always

    - name: Refuse a run without a control plane
      ansible.builtin.import_tasks: tasks/need_control_plane.yml

    - name: Refuse a run with a dead control plane
      ansible.builtin.fail:
        msg: >-
          cluster: group cluster_dead: found {{ __take_over_dead | join(', ') }}, expected no control plane [HostLeftOut].
          Nothing was changed. All members have to work while one moves. Repair the host, and take it out of this group.
      when: __take_over_dead is truthy
      run_once: true
      vars:
        __take_over_dead: "{{ groups.control_plane | intersect(groups.cluster_dead | default([])) | sort }}"

# Without any_errors_fatal, which would end the run before it names the hosts that do not answer.
- name: Reach the control planes
  hosts: control_plane
  gather_facts: false
  tasks:
    - name: Ask each host
      ansible.builtin.ping:
      failed_when: false # the next play ends for all hosts if a module cannot run
      ignore_unreachable: true # the next task reports them
      register: __take_over_ping

    - name: Refuse hosts that do not answer
      ansible.builtin.fail:
        msg: >-
          {{ __take_over_silent | join(', ') }}: connection: found no answer, expected one [Unreachable].
          Nothing was changed. All members have to work while one moves. Start the host, or check SSH.
      when: __take_over_silent is truthy
      run_once: true
      vars:
        __take_over_silent: >-
          {{ ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, '__take_over_ping'))
          | selectattr('1.unreachable', 'defined') | map('first') | sort }}

- name: Prepare the members of kubespray's etcd
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  module_defaults: &options
    kubeadm.ha.kubespray_etcd:
      cluster_id: "{{ take_over_confirm | default('') | string }}"
      settings: "{{ cluster_configuration.etcd.local | default({}, true) }}"
  tasks:
    - name: Check that the member can move
      kubeadm.ha.kubespray_etcd:
        step: check
        control_planes: "{{ ansible_play_hosts_all | length }}"
      register: __take_over_etcd

    - name: Create its certificates, and pull its image
      kubeadm.ha.kubespray_etcd:
        step: prepare
        recorded: "{{ __take_over_etcd.recorded | default('{}') | from_yaml }}"

- name: Move the members, one at a time
  hosts: control_plane
  gather_facts: false
  order: sorted # after an interruption, the next run continues with the same host
  serial: 1
  max_fail_percentage: 0
  module_defaults: *options
  tasks:
    - name: Replace the service with a static pod
      kubeadm.ha.kubespray_etcd:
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
      kubeadm.ha.kubespray_etcd:
        step: record
      run_once: true

    - name: Print what is left to do
      ansible.builtin.debug:
        msg: The cluster has a stacked etcd. If the inventory has variables cluster_etcd_*, delete them.
      when: not ansible_check_mode or __take_over_etcd.stacked is not defined
      run_once: true
