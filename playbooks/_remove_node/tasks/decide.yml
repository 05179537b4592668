---
# __removal_request has the options of the action remove_node_hosts. replace.yml already has the lease.
- name: List the control planes whose API server may be used
  kubeadm.ha.internal.remove_node_hosts:
    request: "{{ __removal_request }}"
  register: remove_node_candidates

- name: Wait for other runs
  ansible.builtin.import_tasks: ../../_shared/tasks/lease.yml
  vars:
    __operation_lease_hosts: "{{ remove_node_candidates.hosts | map(attribute='host') }}"
  when: __removal_operation == 'remove_node'

- name: Find a control plane that answers and stays in the cluster
  kubeadm.ha.node_info: &look
    endpoint: "{{ item.endpoint }}"
    local_proxy: "{{ item.local_proxy }}"
    version: "{{ item.version }}"
    external_etcd: "{{ item.external_etcd }}"
    rolling: "{{ item.shows_workloads }}"
    health: "{{ item.shows_workloads }}"
    node_name: "{{ item.node_name | default(omit) }}"
    address: "{{ item.address | default(omit) }}"
    etcd_data_dir: "{{ item.etcd_data_dir | default(omit) }}"
    etcd_client_port: "{{ item.etcd_client_port | default(omit) }}"
  loop: "{{ remove_node_candidates.hosts }}"
  loop_control:
    label: "{{ item.host }}"
    break_when:
      - remove_node_control_planes.api.answers | default(false)
      - remove_node_control_planes.node_name in remove_node_control_planes.api.nodes
      - remove_node_control_planes.node_name not in remove_node_candidates.leaving
  delegate_to: "{{ item.host }}"
  register: remove_node_control_planes
  ignore_unreachable: true # another control plane may answer
  # The same is true if a check fails.
  ignore_errors: true # noqa: ignore-errors

- name: Find the hosts or nodes with these names
  kubeadm.ha.internal.remove_node_hosts:
    request: "{{ __removal_request }}"
    observed: "{{ remove_node_control_planes.results }}"
  register: remove_node_found

- name: Also take the lease on the control planes to remove, if they are alive
  ansible.builtin.import_tasks: ../../_shared/tasks/lease.yml
  vars:
    __operation_lease_hosts: >-
      {{ remove_node_found.hosts | map(attribute='host') | intersect(cluster_plan_control_plane)
      | difference(remove_node_candidates.hosts | map(attribute='host')) }}
    __operation_has_looked: true
  when: __removal_operation == 'remove_node'

- name: Check the hosts that the removal affects
  kubeadm.ha.node_info: *look
  loop: "{{ remove_node_found.hosts }}"
  loop_control:
    label: "{{ item.host }}"
  delegate_to: "{{ item.host }}"
  register: remove_node_looks
  ignore_unreachable: true # the plan reports hosts that do not answer
  # It also reports failed checks.
  ignore_errors: true # noqa: ignore-errors

- name: Plan the steps of the removal
  kubeadm.ha.internal.remove_node_plan:
    request: "{{ __removal_request }}"
    observed: "{{ remove_node_control_planes.results + remove_node_looks.results }}"
  register: remove_node_planned
