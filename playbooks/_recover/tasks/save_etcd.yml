---
# A repair must work without a package server, so it goes on without the encryption, and fails at its end.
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

- name: Report a snapshot that is not encrypted, although the inventory has a public key
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }}: {{ __recover_saved.path }}: found a snapshot that is not encrypted, expected an encrypted one
      [UnfinishedRun]. It has all Secrets. Delete it when you no longer need it.
  register: __recover_unencrypted
  ignore_errors: true # noqa: ignore-errors - the run fails at its end
  when: __recover_saved.path is defined and recover_made.encryption is truthy
