---
- name: library | Install the encryption library
  ansible.builtin.package:
    name: python3-cryptography
    use: "{{ lookup('kubeadm.ha.renamed', 'open_snapshot_package_manager') }}"
  module_defaults:
    ansible.builtin.apt:
      cache_valid_time: 86400
      fail_on_autoremove: true # never remove other packages
