---
minor_changes:
  - >-
    health.yml - with the network ``bridge``, the report names pods whose address has no lease (``StalePodAddress``), and
    ``recover.yml`` restarts them. A node also gives its bridge a lost address back.
  - health.yml - the report names a file of HAProxy or keepalived that has changed since the service read it (``RestartChanges``).
bugfixes:
  - >-
    site.yml and recover.yml - a run no longer restarts a kubelet with a ``cgroupDriver`` that somebody has changed only in
    its file. It sets the cluster's driver again.
