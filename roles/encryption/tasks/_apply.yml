---
- name: Create the key on one control plane
  kubeadm.ha.internal.encryption_keys:
    stage: create
    target: "{{ __encryption_made.options.target }}"
  run_once: true
  when: "'create' in __encryption_made.stages"

- name: Copy the keys to all control planes
  when: "'share' in __encryption_made.stages"
  block:
    - name: Install python3-cryptography for copying the keys
      kubeadm.ha.host_packages:
        name: python3-cryptography

    - name: Create a key pair for copying the keys
      kubeadm.ha.internal.encryption_keys:
        stage: request
      register: __encryption_request

    - name: Encrypt the keys for each control plane
      kubeadm.ha.internal.encryption_keys:
        stage: export
        receivers: "{{ __encryption_receivers }}"
      register: __encryption_exported

    - name: Add the keys for reading
      kubeadm.ha.internal.encryption_keys:
        stage: share
        needed: "{{ __encryption_made.options.needed }}"
        envelopes: "{{ __encryption_envelopes }}"

- name: Wait until the API server can read with all keys
  kubeadm.ha.internal.encryption_keys:
    stage: read
  when: "'read' in __encryption_made.stages"

- name: Let the API server write with the new key
  kubeadm.ha.internal.encryption_keys:
    stage: write
    <<: &planned
      target: "{{ __encryption_made.options.target }}"
      known: "{{ __encryption_made.options.known }}"
      nodes: "{{ __encryption_made.options.nodes }}"
  when: "'write' in __encryption_made.stages"

- name: Rewrite all Secrets
  kubeadm.ha.internal.encryption_keys:
    stage: rewrite
    target: "{{ __encryption_made.options.target }}"
  run_once: true
  when: "'rewrite' in __encryption_made.stages"

- name: Drop the former keys, if no value in etcd needs them
  kubeadm.ha.internal.encryption_keys:
    stage: drop
    <<: *planned
  when: "'drop' in __encryption_made.stages"

- name: Print a summary
  ansible.builtin.debug:
    msg: >-
      All Secrets in etcd have {{ 'no encryption' if __encryption_made.options.target == 'identity'
      else 'the key ' ~ __encryption_made.options.target }}. Older snapshots keep their Secrets as they were.
  run_once: true
  when: "'drop' in __encryption_made.stages and not ansible_check_mode"
