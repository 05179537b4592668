---
minor_changes:
  - >-
    site.yml, certificates.yml, encryption.yml - the plan refuses a full disk, an immutable file or a read-only mount where it knows that a step
    writes, also with ``--check``.
  - etcd_maintenance.yml - the plan refuses a defragmentation for which a control plane has no room.
