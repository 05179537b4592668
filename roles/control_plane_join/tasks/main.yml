---
- name: Copy the keys for encrypted Secrets, and the other files of the control plane
  ansible.builtin.include_tasks: files.yml
  when:
    - not __control_plane_join_has_files | default(false) # site.yml copies them to all hosts at once
    - "'/kubeadm.ha/encryption/' in control_plane_join_credentials.cluster_configuration | default('')"
    - __control_plane_join_source is truthy

- name: Join as a control plane
  kubeadm.ha.kubeadm_join:
    endpoint: "{{ control_plane_join_endpoint }}"
    version: "{{ control_plane_join_version }}"
    token: "{{ control_plane_join_credentials.token | default(omit) }}"
    ca_hash: "{{ control_plane_join_credentials.ca_hash | default(omit) }}"
    certificate_key: "{{ control_plane_join_credentials.certificate_key | default(omit) }}"
    control_plane: true
    address: "{{ control_plane_join_address }}"
    node_ip: "{{ control_plane_join_node_ip }}"
    resolv_conf: "{{ control_plane_join_resolv_conf }}"
    external_etcd: "{{ control_plane_join_external_etcd | length > 0 }}"
    etcd_endpoints: "{{ control_plane_join_credentials.etcd_endpoints | default([]) }}"
    cluster_configuration: "{{ control_plane_join_credentials.cluster_configuration | default('{}') | from_yaml }}"
    node_name: "{{ control_plane_join_node_name }}"
    node: "{{ control_plane_join_node }}"
    ignore_preflight_errors: "{{ control_plane_join_ignore_preflight_errors }}"
    patches: "{{ control_plane_join_patches }}"
    kubelet_patch: "{{ cluster_node_kubelet_configuration | default({}, true) }}"
    kubelet_defaults: "{{ __control_plane_join_plan.kubelet_defaults | default(omit) }}" # from the plan
    rehearse: "{{ __control_plane_join_rehearse | default(omit) }}"
  vars:
    ansible_pipelining: true # otherwise Ansible writes the credentials to a temporary file on the host
  register: control_plane_join_result
