---
- name: files | List the files that the pods of another control plane read
  kubeadm.ha.control_plane_files:
    state: exported
  delegate_to: "{{ __control_plane_join_source }}"
  run_once: true
  register: __control_plane_join_listed

- name: files | Compare the listed files with the files of this host
  kubeadm.ha.control_plane_files:
    files: "{{ __control_plane_join_files }}"
  check_mode: true
  changed_when: false # it only compares
  register: __control_plane_join_lacks

- name: files | Encrypt the files of the control plane
  when:
    - not ansible_check_mode
    - ansible_play_batch | map('extract', hostvars, '__control_plane_join_lacks') | selectattr('diff') | list | length > 0
  block:
    - name: files | Install the package for decryption
      kubeadm.ha.host_packages:
        name: python3-cryptography
        use: "{{ control_plane_join_package_manager }}"

    - name: files | Install the package for encryption
      kubeadm.ha.host_packages:
        name: python3-cryptography
      delegate_to: "{{ __control_plane_join_source }}"
      run_once: true

    - name: files | Create a key pair for the encryption
      kubeadm.ha.control_plane_files:
        state: requested
      register: __control_plane_join_request
      when: __control_plane_join_lacks.diff is truthy # only the decryption deletes the key

    - name: files | Encrypt the files for all joining hosts
      kubeadm.ha.control_plane_files:
        state: exported
        receivers: "{{ __control_plane_join_receivers }}"
      delegate_to: "{{ __control_plane_join_source }}"
      run_once: true
      register: __control_plane_join_sealed

- name: files | Decrypt and write the files
  kubeadm.ha.control_plane_files:
    files: "{{ __control_plane_join_sealed.files | default(__control_plane_join_files) }}"
    envelope: "{{ __control_plane_join_sealed.envelopes[inventory_hostname] | default(omit) }}"
  when: __control_plane_join_lacks.diff is truthy
