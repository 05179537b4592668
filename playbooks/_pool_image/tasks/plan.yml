---
- name: Check the group and its variables
  kubeadm.ha.internal.pool_image_plan:
    scope: "{{ ansible_play_hosts_all }}"
  delegate_to: localhost
  run_once: true

- name: Read the state of the host
  kubeadm.ha.node_info:
    endpoint: 127.0.0.1:6443 # required, but an image belongs to no cluster
    version: "{{ cluster_kubernetes_version }}"
  register: __pool_image_observation
  ignore_unreachable: true # the plan reports all hosts at once
  ignore_errors: true # noqa: ignore-errors
  when: "'pool_images' in group_names and 'cluster_dead' not in group_names"

- name: Plan the images
  kubeadm.ha.internal.pool_image_plan:
    scope: "{{ ansible_play_hosts_all }}"
    observation: __pool_image_observation
  delegate_to: localhost
  run_once: true
  register: __pool_image_made

- name: Put the hosts into the groups of their steps
  ansible.builtin.import_tasks: ../../_shared/tasks/groups.yml
  vars:
    __operation_groups: "{{ __pool_image_made.groups }}"
