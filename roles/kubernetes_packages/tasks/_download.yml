---
- name: Download the binaries for a later installation
  kubeadm.ha.verified_binaries:
    binaries: "{{ __kubernetes_packages_binaries + __kubernetes_packages_archives }}"
    download_only: true
  when: kubernetes_packages_method == 'binaries'
