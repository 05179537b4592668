---
minor_changes:
  - >-
    health.yml - the report finds static pods that have not read their renewed credentials, an unsupported or damaged kubelet
    on the disk, and flags with which the kubelet would not start again. ``reboot.yml`` refuses if the kubelet would not start.
bugfixes:
  - health.yml - the report advises no restart or reboot that would do harm. It names what has to be corrected first.
