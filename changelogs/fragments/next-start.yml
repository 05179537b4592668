---
minor_changes:
  - >-
    health.yml - the report finds static pods that have not read their renewed credentials, an unsupported or damaged kubelet
    on the disk, and flags with which the kubelet would not start again. ``reboot.yml`` refuses if the kubelet would not start.
bugfixes:
  - health.yml - if a restart would do harm, ``RestartChanges``, ``CertificateNotRenewed`` and ``RebootDue`` name what to correct first.
