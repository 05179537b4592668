---
galaxy_info:
  author: The kubeadm.ha developers
  description: Shows encryption at rest, rotates its key, or turns it off
  license: GPL-3.0-or-later
  min_ansible_version: "2.18"
  platforms:
    - name: Debian
      versions:
        - bookworm
dependencies: []
