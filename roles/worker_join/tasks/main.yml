---
- name: Join as a worker
  kubeadm.ha.kubeadm_join:
    endpoint: "{{ worker_join_endpoint }}"
    version: "{{ worker_join_version }}"
    token: "{{ worker_join_credentials.token | default(omit) }}"
    ca_hash: "{{ worker_join_credentials.ca_hash | default(omit) }}"
    node_name: "{{ worker_join_node_name }}"
    node_ip: "{{ worker_join_node_ip }}"
    resolv_conf: "{{ worker_join_resolv_conf }}"
    node: "{{ worker_join_node | combine(__worker_join_former if __worker_join_taints is defined else {}, recursive=true) }}"
    ignore_preflight_errors: "{{ worker_join_ignore_preflight_errors }}"
    patches: "{{ worker_join_patches }}"
    kubelet_patch: "{{ cluster_node_kubelet_configuration | default({}, true) }}"
    kubelet_defaults: "{{ __worker_join_plan.kubelet_defaults | default(omit) }}" # from the plan
    rehearse: "{{ __worker_join_rehearse | default(omit) }}"
  vars:
    ansible_pipelining: true # otherwise Ansible writes the credentials to a temporary file on the host
    __worker_join_former: # replace.yml passes on those of the former node
      nodeRegistration:
        taints: "{{ (worker_join_node.nodeRegistration.taints | default([], true) + __worker_join_taints | default([])) | unique(attribute='key') }}"
  register: worker_join_result
