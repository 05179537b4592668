---
- name: Decide what each host needs
  ansible.builtin.import_tasks: decide.yml
  vars:
    __site_mode: build

- name: Find the manifests that differ from the cluster
  ansible.builtin.import_tasks: compare.yml

- name: Check that the roles for the users exist
  kubeadm.ha.user_access:
    bind: "{{ cluster_plan_made.users.checked_bindings }}"
  delegate_to: "{{ cluster_plan_made.api_host | default(inventory_hostname, true) }}"
  run_once: true
  check_mode: true
  diff: false
  changed_when: false
  when:
    - cluster_plan_made.users.checked_bindings is truthy
    - not __site_differences.found | default(false) # a manifest may bring the role back

- name: Check that the nodes of the joining hosts can register
  kubeadm.ha.internal.node_obstacles:
    joining: "{{ groups.plan_join | map('extract', cluster_plan_made.hosts, 'node_name') }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  delegate_to: "{{ cluster_plan_made.api_host | default(inventory_hostname, true) }}"
  run_once: true
  when: groups.plan_join is defined and groups.plan_initialise is not defined
