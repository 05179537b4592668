---
minor_changes:
  - >-
    health.yml - the report finds static pods that have not read their renewed credentials. It also finds an unsupported
    or damaged kubelet on the disk, and flags with which the kubelet would not start again.
  - >-
    reboot.yml - the plan refuses to reboot a host whose kubelet would not start again.
bugfixes:
  - >-
    health.yml - findings such as ``RestartChanges`` and ``RebootDue`` no longer advise a restart that would do harm.
    They name what to correct first.
