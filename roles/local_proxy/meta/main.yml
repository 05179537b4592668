---
galaxy_info:
  author: The kubeadm.ha developers
  description: Runs a proxy to the API servers on each node
  license: GPL-3.0-or-later
  min_ansible_version: "2.18"
  platforms:
    - name: Debian
      versions:
        - bookworm
dependencies: []
