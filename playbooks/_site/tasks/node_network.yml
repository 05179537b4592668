---
- name: Prepare the pod network
  ansible.builtin.import_role:
    name: kubeadm.ha.cni
  vars:
    cni_node_name: "{{ __site_plan.hosts[inventory_hostname].node_name }}"
    __cni_keeps_bridge: "{{ __site_plan.network.keeps_bridge | default(false) }}" # a repair during a change of the network
