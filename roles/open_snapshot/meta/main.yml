---
galaxy_info:
  author: The kubeadm.ha developers
  description: Decrypts a snapshot of a cluster on a host
  license: GPL-3.0-or-later
  min_ansible_version: "2.18"
  platforms:
    - name: Debian
      versions:
        - bookworm
dependencies: []
