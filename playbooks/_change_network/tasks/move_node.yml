---
- name: Give new pods the other network
  kubeadm.ha.internal.node_network:
    step: use
    change: "{{ change_network_made.change }}"
    side: "{{ change_network_made.target }}"

- name: Replace the pods of DaemonSets
  kubeadm.ha.internal.network_change:
    step: restart
    change: "{{ change_network_made.change }}"
    target: "{{ change_network_made.target }}"
    node: "{{ change_network_made.names[inventory_hostname] }}"
    timeout_seconds: "{{ change_network_drain_timeout_seconds | default(omit) }}"
  delegate_to: "{{ change_network_made.api_host }}"

- name: Restart the static pods, and remove the host ports of the ended pods
  kubeadm.ha.internal.node_network:
    step: settle
    change: "{{ change_network_made.change }}"
    side: "{{ change_network_made.target }}"
    cri_socket: "{{ __cluster_plan_observation.cri_socket | default(omit, true) }}"
