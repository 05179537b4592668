---
minor_changes:
  - >-
    site.yml, upgrade.yml - from Kubernetes 1.38 on, hosts without containerd 2 get containerd 2.3.4 from upstream's archive.
    The plan warns of a release of containerd that is out of support (``RuntimeEndOfLife``).
