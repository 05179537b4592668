---
- name: Set the labels and taints from a control plane
  ansible.builtin.include_role:
    name: kubeadm.ha.node_labels
    apply:
      delegate_to: "{{ cluster_plan_made.api_host }}"
  vars:
    node_labels_nodes: "{{ ansible_play_batch | map('extract', cluster_plan_made.node_labels) }}"
  run_once: true
