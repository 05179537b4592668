---
- name: Verify the cluster from a control plane
  ansible.builtin.include_role:
    name: kubeadm.ha.cluster_verify
    apply:
      delegate_to: "{{ cluster_plan_made.api_host }}"
  vars:
    cluster_verify_nodes: "{{ cluster_plan_made.nodes }}"
    cluster_verify_members: "{{ cluster_plan_made.members }}"
    cluster_verify_external_etcd: "{{ cluster_plan_made.etcd.external }}"
    __cluster_verify_left_out: "{{ cluster_plan_made.users.left_out }}"
  run_once: true
