---
- name: library | Install the encryption library
  kubeadm.ha.host_packages:
    name: python3-cryptography
    use: "{{ open_snapshot_package_manager }}"
