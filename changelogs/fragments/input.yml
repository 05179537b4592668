---
minor_changes:
  - The plan names hosts that are in none of the four groups, and variables that look like its own or those of kubespray.
  - Manifests, patches and variables have limits for their size and nesting. Input beyond them has the code ``InputLimit``.
  - open_snapshot - the file with the private key can have several keys, a byte order mark, or UTF-16.
bugfixes:
  - The plan refuses values that systemd, HAProxy, keepalived, kubeadm or a container runtime would read differently.
  - The plan checks a role's own name for a ``cluster_`` variable by the same rules.
  - The plan refuses a manifest without objects, a path instead of a patch, and an unknown phase to skip.
  - No message shows a part of a password that looks like a template.
  - Advice with ``--limit`` and ``-e`` works for each name of a host, also for an IPv6 address.
  - Manifests can have ``=`` as a value, repeated anchors, lists of one kind, and the numbers ``0o644`` and ``1e+06``.
  - container_runtime - removes a byte order mark from the CA of a mirror.
  - Damaged OpenPGP keys and snapshots cause a clear error, and no longer a run that hangs.
