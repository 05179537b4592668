---
minor_changes:
  - >-
    site.yml - ``cluster_sysctls``, ``cluster_kernel_modules``, ``cluster_host_packages`` and ``cluster_host_services``
    add kernel settings, kernel modules, packages and services to nodes. They can differ by host or group.
  - >-
    The plan warns if ``preflight_sysctls`` drops IP forwarding.
  - >-
    preflight - the role loads the kernel module ``nf_conntrack``. It also raises the limits of inotify, unless the host
    sets its own.
breaking_changes:
  - >-
    ``preflight_more_packages`` in an inventory now takes effect in ``site.yml``. If you set it and use an offline
    bundle, run ``bundle.yml`` again.
