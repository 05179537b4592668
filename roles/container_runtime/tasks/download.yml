---
- name: Download the release of containerd, and verify its checksum
  kubeadm.ha.verified_binaries:
    binaries:
      - url: "{{ __container_runtime_archive }}"
        sha256: "{{ (cluster_checksums | default({}, true)).containerd | default(omit) }}"
        checksum_suffix: .sha256sum
        dest: "{{ __container_runtime_folder }}"
        members: [containerd, containerd-shim-runc-v2, ctr]
        version: "{{ container_runtime_version }}"
        version_command: [-v]
  when: container_runtime_version is truthy and container_runtime_name == 'containerd'
