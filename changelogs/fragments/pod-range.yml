---
minor_changes:
  - >-
    health.yml - the report finds a node whose bridge has a former pod range (``StalePodRange``), as after ``kubectl delete node``.
    With the network ``bridge``, ``recover.yml`` repairs it.
