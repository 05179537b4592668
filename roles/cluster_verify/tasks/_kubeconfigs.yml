---
- name: Write the kubeconfigs
  kubeadm.ha.kubeconfigs:
    path: "{{ cluster_verify_kubeconfig }}"
    endpoint: "{{ lookup('kubeadm.ha.endpoint', external=true) if cluster_load_balancer | default('', true) == 'local' else cluster_verify_endpoint }}"
    nodes: >-
      {{ __cluster_verify_health.nodes | dict2items | selectattr('key', 'eq', __cluster_verify_only_node) | items2dict
      if __cluster_verify_only_node | default('') else __cluster_verify_health.nodes }}
    ca_hash: "{{ __cluster_verify_health.ca | default('', true) }}"
    cluster: "{{ cluster_verify_cluster_name }}"
    users: >-
      {{ cluster_verify_users | rejectattr('name', 'in', __cluster_verify_left_out | default([]))
      if __cluster_verify_with_users else [] }}
    oidc: "{{ cluster_oidc | default({}, true) }}"
    user_bindings: "{{ __cluster_verify_health.user_bindings if __cluster_verify_with_users else [] }}"
