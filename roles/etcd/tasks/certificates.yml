---
- name: certificates | Install the packages for creating keys
  kubeadm.ha.host_packages:
    name: "{{ etcd_packages }}"
    use: "{{ etcd_package_manager }}"
  when: etcd_packages | length > 0

- name: certificates | Create missing keys, and request certificates
  kubeadm.ha.certificate_request:
    state: requested
    version: "{{ etcd_version }}"
    node_name: "{{ etcd_node_name }}"
    address: "{{ etcd_address }}"
    local: "{{ etcd_local }}"
    profiles: "{{ etcd_profiles }}"
    renew_days: "{{ etcd_renew_days }}"
  register: __etcd_request
  when: inventory_hostname != etcd_authority

- name: certificates | Create the CA, and the authority's own certificates
  kubeadm.ha.etcd_authority:
    version: "{{ etcd_version }}"
    node_name: "{{ etcd_node_name }}"
    address: "{{ etcd_address }}"
    local: "{{ etcd_local }}"
    profiles: "{{ etcd_profiles }}"
    ca_hashes: "{{ __etcd_answers | map(attribute='ca_hash', default='') }}"
  when: inventory_hostname == etcd_authority

- name: certificates | Sign all requests
  kubeadm.ha.certificate_issue:
    version: "{{ etcd_version }}"
    profiles: "{{ etcd_profiles }}"
    hosts: "{{ etcd_hosts }}"
    local: "{{ __etcd_locals }}"
    requests: "{{ __etcd_requests }}"
  delegate_to: "{{ etcd_authority or inventory_hostname }}" # without requests, the CA host can be down
  run_once: true
  when: __etcd_reasons | length > 0
  register: __etcd_issued

- name: certificates | Install the signed certificates
  kubeadm.ha.certificate_request:
    version: "{{ etcd_version }}"
    node_name: "{{ etcd_node_name }}"
    address: "{{ etcd_address }}"
    local: "{{ etcd_local }}"
    profiles: "{{ etcd_profiles }}"
    renew_days: "{{ etcd_renew_days }}"
    ca: "{{ __etcd_issued.ca | default(omit, true) }}"
    certificates: "{{ __etcd_issued.certificates[inventory_hostname] | default({}) }}"
  when: __etcd_request.reasons | default({}) | length > 0
