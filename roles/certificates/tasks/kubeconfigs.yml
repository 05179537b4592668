---
- name: kubeconfigs | Wait until the cluster is healthy
  kubeadm.ha.cluster_health:
    endpoint: "{{ certificates_endpoint }}"
  register: __certificates_health

- name: kubeconfigs | Renew those of the administrator and of users
  kubeadm.ha.kubeconfigs:
    path: "{{ certificates_kubeconfig }}"
    endpoint: "{{ lookup('kubeadm.ha.endpoint', external=true) if cluster_load_balancer | default('', true) == 'local' else certificates_endpoint }}"
    nodes: "{{ __certificates_health.nodes }}"
    ca_hash: "{{ __certificates_health.ca | default('', true) }}"
    trusted_ca: "{{ certificates_trusted.ca | default('') }}" # only while the cluster's CA is replaced
    cluster: "{{ certificates_cluster_name }}"
    users: "{{ certificates_users }}"
    oidc: "{{ cluster_oidc | default({}, true) }}"
    user_bindings: "{{ __certificates_health.user_bindings }}"
    only_renew: "{{ __certificates_only_renew | default(false) }}" # changes of cluster_users wait for site.yml
    renew_days: "{{ certificates_days }}"
  when: certificates_kubeconfig is exists
