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
  ansible.builtin.import_tasks: _kubeconfigs.yml
  vars:
    __cluster_verify_with_users: true

- name: Print a summary
  ansible.builtin.debug:
    msg: "{{ lookup('ansible.builtin.template', 'summary.j2').splitlines() }}"
  when: __cluster_verify_ends_run | default(true)
