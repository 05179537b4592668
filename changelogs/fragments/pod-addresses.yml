---
bugfixes:
  - >-
    recover.yml - after a restore with Calico, a pod that had restarted since the snapshot used an address that Calico considered
    free. The run now restarts such pods one at a time, and ``health.yml`` names them (``StalePodAddress``).
