---
- name: hand_over | Find the local backups that can be read
  kubeadm.ha.internal.latest_snapshot:
    step: look
    src: ""
  register: __snapshot_known

- name: hand_over | Copy the newest one to a control plane that stays
  when: __snapshot_known.local is truthy
  block:
    - name: hand_over | Install the encryption library there
      kubeadm.ha.host_packages:
        name: python3-cryptography
      delegate_to: "{{ __snapshot_heir }}"

    - name: hand_over | Get the public key of that host
      kubeadm.ha.internal.local_backup:
        step: key
      delegate_to: "{{ __snapshot_heir }}"
      register: __snapshot_heir_key

    - name: hand_over | Fetch the backup, encrypted for that host
      kubeadm.ha.internal.local_backup:
        step: fetch
        name: "{{ __snapshot_known.local | last }}"
        public_key: "{{ __snapshot_heir_key.public_key }}"
      register: __snapshot_fetched
      when: not ansible_check_mode

    - name: hand_over | Store it there
      kubeadm.ha.internal.local_backup:
        step: store
        name: "{{ __snapshot_known.local | last }}"
        path: "{{ __snapshot_fetched.path | default('none in check mode') }}"
      delegate_to: "{{ __snapshot_heir }}"
