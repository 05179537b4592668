---
- name: Read the state of the cluster, and plan the removals
  ansible.builtin.import_tasks: decide.yml
  vars:
    __removal_operation: remove_node
    __removal_request:
      names: "{{ remove_node_name | default('') }}"
      least_voters: "{{ remove_node_least_voters | default(2) }}"
      drain_timeout_seconds: "{{ remove_node_drain_timeout_seconds | default(300) }}"

# Not _shared/tasks/groups.yml, which needs the hosts in its own play. This play has only localhost.
- name: Give each host its plan, also one that the inventory does not have
  ansible.builtin.add_host:
    name: "{{ item }}"
    groups: "{{ remove_node_planned.groups[item] | default(omit) }}"
    __removal: "{{ remove_node_planned.removals[item] | default({}) }}"
    __removal_order: "{{ remove_node_planned.order }}"
  loop: "{{ remove_node_planned.order + [remove_node_planned.api_host] }}"
  changed_when: false # only the inventory in memory changes

- name: Check that the Node objects can be deleted
  kubeadm.ha.internal.node_obstacles:
    leaving: "{{ remove_node_planned.registered }}"
    ignored: &ignored "{{ hostvars[remove_node_planned.api_host].cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  delegate_to: "{{ remove_node_planned.api_host }}"
  when: remove_node_planned.registered is truthy

- name: Check that the hosts can be reset
  kubeadm.ha.kubeadm_reset:
    cluster_id: "{{ item.cluster_id }}"
    cri_socket: >-
      {{ hostvars[item.host].cluster_container_runtime | default('containerd', true)
      | kubeadm.ha.cri_socket(hostvars[item.host].cluster_kubernetes_version, hostvars[item.host].cluster_cri_socket | default(none, true)) }}
    etcd_data_dir: "" # the module finds the folder of a member in its manifest
    load_balancer: "{{ item.balances }}"
  loop: "{{ remove_node_planned.removals.values() | selectattr('resets') }}"
  loop_control:
    label: "{{ item.host }}"
  delegate_to: "{{ item.host }}"
  check_mode: true
  diff: false
  changed_when: false

# In one batch, because no pod can stay on a node that leaves later.
- name: Find out what the removals would do to applications
  kubeadm.ha.drain_plan:
    operation: remove_node
    batches: ["{{ remove_node_planned.registered }}"]
    timeout_seconds: "{{ remove_node_drain_timeout_seconds | default(omit) }}"
    ignored: *ignored
  delegate_to: "{{ remove_node_planned.api_host }}"
  when: remove_node_planned.registered is truthy
