---
- name: Configure the kubelet to run etcd without a cluster
  kubeadm.ha.service_config:
    name: kubelet.service
    files:
      - path: /etc/systemd/system/kubelet.service.d/20-etcd-service-manager.conf
        content: "{{ lookup('ansible.builtin.template', '20-etcd-service-manager.conf.j2') }}"
      - path: "{{ __etcd_kubelet_config }}"
        content: "{{ etcd_kubelet | combine(__etcd_kubelet, recursive=true) | ansible.builtin.to_nice_yaml }}"
    enabled: true
    started: true
    follows_program: true

- name: Create the certificates
  ansible.builtin.import_tasks: certificates.yml

- name: Start the etcd member
  kubeadm.ha.etcd_static_pod:
    version: "{{ etcd_version }}"
    name: "{{ etcd_node_name }}"
    address: "{{ etcd_address }}"
    client_port: "{{ etcd_client_port }}"
    peer_port: "{{ etcd_peer_port }}"
    data_dir: "{{ etcd_data_dir }}"
    cri_socket: "{{ etcd_cri_socket }}"
    cluster: "{{ etcd_cluster }}"
    initial_cluster: "{{ etcd_initial_cluster }}"
    endpoints: "{{ etcd_endpoints }}"
    timeout_seconds: "{{ etcd_timeout_seconds }}"

- name: Wait until all members of this run are healthy
  kubeadm.ha.etcd_member_info:
    endpoints: ["https://127.0.0.1:{{ etcd_client_port }}"]
    wait_for: "{{ ansible_play_batch | map('extract', etcd_hosts) | map(attribute='node_name') }}"
  when: not ansible_check_mode
  run_once: true
