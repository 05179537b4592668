---
# Each playbook begins with this file. plugins/plugin_utils/_frame/records.py has its rules.
- name: Check the groups and the command line
  # Ansible skips a play without hosts silently. localhost is last, because templates of the group all can fail for it.
  hosts: "{{ (ansible_limit is defined) | ternary('all:localhost', 'control_plane:workers:etcd:localhost:!cluster_dead') }}"
  gather_facts: false
  tags: always
  tasks:
    - name: Check the groups and the command line, and return a refusal
      delegate_to: localhost # a host's own connection variables can have undefined names
      run_once: true
      block:
        - name: Refuse groups and options with which the run would skip work
          kubeadm.ha.internal.operation:
            step: open
            name: "{{ __operation }}"
          register: __operation_opened
      always:
        - name: Return the refusal to AWX and other programs
          kubeadm.ha.internal.operation:
            step: report
          when: __operation_opened is failed

# Without any_errors_fatal, which would end the run before the plan names the hosts that do not answer.
- name: Plan
  hosts: "{{ lookup('kubeadm.ha.operation', __operation | default('site')) }}"
  gather_facts: false
  vars_files: [vars/living_hosts.yml]
  tasks:
    - name: Plan the operation, and return the result in any case
      block:
        - name: Make the plan of this operation
          ansible.builtin.import_tasks: "../{{ __operation_plan | default('_site/tasks/plan.yml') }}"

        # A task for each host would cost time in a run without changes, too.
        - name: Check that the steps can write their files
          kubeadm.ha.internal.write_obstacles:
            writes: "{{ item.value }}"
            ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
          loop: "{{ lookup('kubeadm.ha.operation', note='writes') | default({}, true) | dict2items }}"
          loop_control:
            label: "{{ item.key }}"
          delegate_to: "{{ item.key }}"
          run_once: true
          register: __operation_write_obstacles
          ignore_unreachable: true
          ignore_errors: true # noqa: ignore-errors - the next task names the causes of all hosts

        - name: Check that the plan may begin
          kubeadm.ha.internal.operation:
            step: approve
          delegate_to: localhost
          run_once: true
      always:
        - name: Return the plan or the refusal to AWX and other programs
          kubeadm.ha.internal.operation:
            step: report
          delegate_to: localhost
          run_once: true
