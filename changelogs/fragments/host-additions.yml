---
minor_changes:
  - >-
    ``cluster_sysctls``, ``cluster_kernel_modules``, ``cluster_host_packages`` and ``cluster_host_services`` add to what the
    collection sets on nodes, by host or group. The plan warns if ``preflight_sysctls`` drops IP forwarding.
  - preflight - the role loads ``nf_conntrack``, and raises the limits of inotify unless the host has its own.
bugfixes:
  - site.yml - ``preflight_more_packages`` in an inventory takes effect. If you set it and use an offline bundle, run ``bundle.yml`` again.
