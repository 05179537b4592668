---
# A repair must work without a package server, so it goes on without the encryption.
- name: Encrypt the snapshot if the inventory has a public key
  when: recover_made.encryption.host | default('') is truthy
  delegate_to: "{{ recover_made.encryption.host | default(inventory_hostname, true) }}"
  ignore_errors: true # noqa: ignore-errors
  block:
    - name: Install the encryption library
      kubeadm.ha.host_packages:
        name: python3-cryptography
      environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}"

    - name: Take an encrypted snapshot
      kubeadm.ha.cluster_snapshot:
        dest: "{{ recover_made.encryption.path }}"
        public_key: "{{ recover_made.encryption.public_key }}"
        stopped: true
      register: __recover_encrypted

- name: Take a snapshot of etcd
  kubeadm.ha.etcd_snapshot:
    dest: "{{ recover_made.snapshot }}"
    endpoints: ["{{ recover_made.places[inventory_hostname].client_url }}"]
  register: __recover_saved
  failed_when: __recover_saved is failed and __recover_needs_snapshot
  when: __recover_encrypted.path is not defined
