---
# At the end, because a repair that fails may need these folders, and the run has no private key.
- name: Encrypt the former data of etcd
  hosts: control_plane:etcd:!cluster_dead
  gather_facts: false
  tasks:
    - name: Encrypt it if the inventory has a public key
      when: recover_made.encryption | default({}) is truthy
      ignore_errors: true # noqa: ignore-errors - the cluster is repaired, and the summary names the error
      block:
        - name: Install the encryption library
          kubeadm.ha.host_packages:
            name: python3-cryptography
          environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}"
          when: recover_made.actions is truthy

        - name: Replace the folders by encrypted archives
          kubeadm.ha.internal.etcd_former_data:
            public_key: "{{ recover_made.encryption.public_key }}"
            data_dir: "{{ recover_made.places[inventory_hostname].data_dir | default(omit, true) }}"
          register: __recover_former
