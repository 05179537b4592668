---
# Each template here costs milliseconds for each host. The action plugin adds the options, and the proxy.
- name: Read the state of every host # noqa: args[module] # the action plugin adds them
  kubeadm.ha.node_info:
  vars:
    __cluster_plan_check_in: cluster_plan_check
    ansible_pipelining: true # otherwise Ansible writes the settings, with passwords, to a temporary file on the host
  register: __cluster_plan_observation
  ignore_unreachable: true # the plan reports all unreachable hosts at once

- name: Read the state of control planes and other hosts outside this run
  kubeadm.ha.node_info:
    endpoint: "{{ cluster_plan_check.endpoint }}"
    local_proxy: "{{ cluster_plan_check.local_proxy }}"
    version: "{{ cluster_kubernetes_version }}"
    node_name: "{{ hostvars[item].cluster_node_name | default(omit, true) }}"
    address: "{{ hostvars[item].cluster_node_address | default(omit, true) }}"
    etcd_data_dir: "{{ hostvars[item].cluster_etcd_data_dir | default(omit, true) }}"
    etcd_client_port: "{{ hostvars[item].cluster_etcd_client_port | default(omit, true) }}"
    external_etcd: "{{ cluster_plan_check.external_etcd if item in cluster_plan_control_plane else {} }}"
    security: "{{ cluster_plan_check.security if item in cluster_plan_control_plane else {} }}"
    etcd_prefix: "{{ cluster_plan_check.external_etcd.prefix | default(omit) if item in cluster_plan_etcd else omit }}"
    virtual_ip: "{{ cluster_plan_check.virtual_ip_hosts[item].address | default(omit) }}"
    virtual_router_id: "{{ cluster_plan_check.virtual_ip_hosts[item].router_id | default(omit) }}"
    virtual_ip_interface: "{{ hostvars[item].cluster_virtual_ip_interface | default(omit, true) }}"
    rolling: "{{ __cluster_plan_rolling | default(true) }}"
    health: "{{ __cluster_plan_rolling | default(true) }}"
    releases: "{{ cluster_plan_check.releases }}"
  loop: "{{ cluster_plan_check.outside }}"
  loop_control:
    break_when: # a run for workers needs only one working control plane
      - __cluster_plan_scope | default(ansible_play_hosts_all) is subset(cluster_plan_workers)
      - __cluster_plan_outside.api.answers | default(false)
      - __cluster_plan_outside.node_name in __cluster_plan_outside.api.nodes
  delegate_to: "{{ item }}"
  run_once: true
  register: __cluster_plan_outside
  ignore_unreachable: true # the plan uses the hosts that answer
  # With run_once, Ansible would stop the run without a message if a host does not answer.
  ignore_errors: true # noqa: ignore-errors
  vars:
    ansible_ssh_timeout: "{{ cluster_plan_outside_timeout_seconds | default(5) }}" # they are asked in turn, and a dead one costs all of it
