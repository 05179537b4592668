---
- name: Take a snapshot
  hosts: upgrade_snapshot
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Save what etcd holds before the first change
      kubeadm.ha.etcd_snapshot:
        dest: "{{ upgrade_made.snapshot }}"
        endpoints: "{{ upgrade_made.external_etcd.endpoints | default(omit) }}"
        ca_file: "{{ upgrade_made.external_etcd.caFile | default(omit) }}"
        cert_file: "{{ upgrade_made.external_etcd.certFile | default(omit) }}"
        key_file: "{{ upgrade_made.external_etcd.keyFile | default(omit) }}"
      loop: "{{ upgrade_made.snapshot_hosts }}"
      delegate_to: "{{ item }}"
      when: upgrade_made.snapshot_public_key is falsy

    - name: Encrypt it if the inventory has a public key
      delegate_to: "{{ upgrade_made.api_host }}"
      when: upgrade_made.snapshot_public_key is truthy
      block:
        - name: Install the encryption library
          kubeadm.ha.host_packages:
            name: python3-cryptography
            use: "{{ upgrade_made.package_managers[upgrade_made.api_host] }}"
          environment: >-
            {{ hostvars[upgrade_made.api_host].cluster_proxy
            | default(cluster_proxy | default({}, true), true) | kubeadm.ha.proxy_environment }}

        - name: Take an encrypted snapshot before the first change
          kubeadm.ha.cluster_snapshot:
            dest: "{{ upgrade_made.snapshot }}"
            public_key: "{{ upgrade_made.snapshot_public_key }}"

    - name: Print the command for a rollback
      ansible.builtin.debug:
        msg: "{{ upgrade_made.rollback.splitlines() }}"
      when: upgrade_made.rollback_needs_snapshot and not ansible_check_mode

    - name: Delete the oldest snapshots of earlier upgrades
      ansible.builtin.file:
        path: "{{ item.1 }}"
        state: absent
      loop: "{{ upgrade_made.obsolete_snapshots | dict2items | subelements('value') }}"
      loop_control:
        label: "{{ item.1 }}"
      delegate_to: "{{ item.0.key }}"
