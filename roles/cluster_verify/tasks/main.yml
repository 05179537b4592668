---
- name: Wait until the cluster is healthy
  kubeadm.ha.cluster_health:
    endpoint: "{{ cluster_verify_endpoint }}"
    nodes: "{{ cluster_verify_nodes }}"
    ready: "{{ cluster_verify_ready }}"
    members: "{{ cluster_verify_members }}"
    external_etcd: "{{ cluster_verify_external_etcd }}"
    works: true
    ignored: "{{ cluster_verify_ignored }}"
    timeout_seconds: "{{ cluster_verify_timeout_seconds }}"
  register: __cluster_verify_health

- name: Write the kubeconfigs of the administrator and of users
  kubeadm.ha.kubeconfigs:
    path: "{{ cluster_verify_kubeconfig }}"
    endpoint: "{{ lookup('kubeadm.ha.endpoint', external=true) if cluster_load_balancer | default('', true) == 'local' else cluster_verify_endpoint }}"
    nodes: "{{ __cluster_verify_health.nodes }}"
    ca_hash: "{{ __cluster_verify_health.ca | default('', true) }}"
    cluster: "{{ cluster_verify_cluster_name }}"
    users: "{{ cluster_verify_users }}"
    oidc: "{{ cluster_oidc | default({}, true) }}"
    user_bindings: "{{ __cluster_verify_health.user_bindings }}"

- name: Print a summary
  ansible.builtin.debug:
    msg: "{{ lookup('ansible.builtin.template', 'summary.j2').splitlines() }}"
