---
- name: certificates | Install the package for decryption
  kubeadm.ha.host_packages:
    name: python3-cryptography
    use: "{{ control_plane_join_package_manager }}"
  when: inventory_hostname not in __control_plane_join_with_cryptography | default([])

- name: certificates | Install the package for encryption
  kubeadm.ha.host_packages:
    name: python3-cryptography
  delegate_to: "{{ control_plane_join_exporter }}"
  run_once: true
  when: control_plane_join_exporter not in __control_plane_join_with_cryptography | default([])

- name: certificates | Create a key pair for the encryption
  kubeadm.ha.pki_import:
    state: requested
    host: "{{ inventory_hostname }}"
  register: __control_plane_join_request

- name: certificates | Encrypt the shared certificates for all joining hosts
  kubeadm.ha.pki_export:
    receivers: "{{ __control_plane_join_receivers }}"
    etcd_client: "{{ control_plane_join_etcd_client }}"
    next_ca: "{{ control_plane_join_next_ca }}"
  delegate_to: "{{ control_plane_join_exporter }}"
  run_once: true
  register: __control_plane_join_sealed

- name: certificates | Decrypt and install the shared certificates
  kubeadm.ha.pki_import:
    host: "{{ inventory_hostname }}"
    envelope: "{{ __control_plane_join_sealed.envelopes[inventory_hostname] | default(omit) }}"
    ca_hash: "{{ control_plane_join_ca_hash or __control_plane_join_sealed.ca_hash }}"
    fingerprints: "{{ __control_plane_join_sealed.fingerprints }}"
    etcd_client: "{{ control_plane_join_etcd_client }}"
    next_ca: "{{ control_plane_join_next_ca }}"
