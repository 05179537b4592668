---
- name: library | Install the encryption library
  kubeadm.ha.host_packages:
    name: python3-cryptography
    use: "{{ lookup('kubeadm.ha.renamed', 'open_snapshot_package_manager') }}"
