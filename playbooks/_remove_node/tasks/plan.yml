---
- name: List the control planes whose API server may be used
  kubeadm.ha.internal.remove_node_hosts:
    name: "{{ remove_node_name | default('') }}"
    least_voters: "{{ remove_node_least_voters | default(omit) }}"
    drain_timeout_seconds: "{{ remove_node_drain_timeout_seconds | default(omit) }}"
  register: remove_node_candidates

- name: Wait for other runs
  ansible.builtin.import_tasks: ../../_shared/tasks/lease.yml
  vars:
    __operation_lease_hosts: "{{ remove_node_candidates.hosts | map(attribute='host') }}"

- name: Find a control plane that answers and stays in the cluster
  kubeadm.ha.node_info: &look
    endpoint: "{{ item.endpoint }}"
    local_proxy: "{{ item.local_proxy }}"
    version: "{{ item.version }}"
    external_etcd: "{{ item.external_etcd }}"
    rolling: "{{ remove_node_found is not defined }}" # only the first host has to show the workloads
    health: "{{ remove_node_found is not defined }}"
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
      - remove_node_control_planes.node_name != remove_node_name | lower
  delegate_to: "{{ item.host }}"
  register: remove_node_control_planes
  ignore_unreachable: true # another control plane may answer
  # The same is true if a check fails.
  ignore_errors: true # noqa: ignore-errors

- name: Find the host or node that remove_node_name names
  kubeadm.ha.internal.remove_node_hosts:
    name: "{{ remove_node_name }}"
    least_voters: "{{ remove_node_least_voters | default(omit) }}"
    observed: "{{ remove_node_control_planes.results }}"
  register: remove_node_found

- name: Also take the lease on the control plane to remove, if it is alive
  ansible.builtin.import_tasks: ../../_shared/tasks/lease.yml
  vars:
    __operation_lease_hosts: >-
      {{ remove_node_found.hosts | map(attribute='host') | intersect(cluster_plan_control_plane)
      | difference(remove_node_candidates.hosts | map(attribute='host')) }}
    __operation_has_looked: true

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
    name: "{{ remove_node_name }}"
    least_voters: "{{ remove_node_least_voters | default(omit) }}"
    drain_timeout_seconds: "{{ remove_node_drain_timeout_seconds | default(omit) }}"
    observed: "{{ remove_node_control_planes.results + remove_node_looks.results }}"
  register: remove_node_planned

# Not _shared/tasks/groups.yml, which needs the hosts in its own play. This play has only localhost.
- name: Add each host to the groups of its steps, and give it the plan
  ansible.builtin.add_host:
    name: "{{ item.key }}"
    groups: "{{ item.value }}"
    remove_node_made: "{{ remove_node_planned }}"
  loop: "{{ remove_node_planned.groups | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
  changed_when: false # only the inventory in memory changes

- name: Check that the Node object can be deleted
  kubeadm.ha.internal.node_obstacles:
    leaving: ["{{ remove_node_planned.node }}"]
    ignored: "{{ hostvars[groups.remove_node_api_host[0]].cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  delegate_to: "{{ groups.remove_node_api_host[0] }}"
  when: groups.remove_node_delete is defined

- name: Check that the host can be reset
  kubeadm.ha.kubeadm_reset:
    cluster_id: "{{ remove_node_planned.cluster_id }}"
    cri_socket: >-
      {{ hostvars[remove_node_planned.host].cluster_container_runtime | default('containerd', true)
      | kubeadm.ha.cri_socket(hostvars[remove_node_planned.host].cluster_kubernetes_version,
      hostvars[remove_node_planned.host].cluster_cri_socket | default(none, true)) }}
    etcd_data_dir: "" # the module finds the folder of a member in its manifest
    load_balancer: "{{ remove_node_planned.balances }}"
  delegate_to: "{{ remove_node_planned.host | default('localhost', true) }}"
  check_mode: true
  diff: false
  changed_when: false
  when: remove_node_planned.contacted

- name: Find out what the removal would do to applications
  kubeadm.ha.drain_plan:
    operation: remove_node
    batches: [["{{ remove_node_planned.node }}"]]
    timeout_seconds: "{{ remove_node_drain_timeout_seconds | default(omit) }}"
    ignored: "{{ hostvars[groups.remove_node_api_host[0]].cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  delegate_to: "{{ groups.remove_node_api_host[0] }}"
  when: groups.remove_node_delete is defined
