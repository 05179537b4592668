---
galaxy_info:
  author: The kubeadm.ha developers
  description: Lists and downloads all that a cluster needs from the internet
  license: GPL-3.0-or-later
  min_ansible_version: "2.18"
  platforms:
    - name: Debian
      versions:
        - bookworm
dependencies: []
