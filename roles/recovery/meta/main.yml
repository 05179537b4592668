---
galaxy_info:
  author: The kubeadm.ha developers
  description: The old name of the role recover
  license: GPL-3.0-or-later
  min_ansible_version: "2.18"
  platforms:
    - name: Debian
      versions:
        - bookworm
dependencies: []
