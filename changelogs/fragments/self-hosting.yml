---
minor_changes:
  - self_hosting.yml - changes the control plane of Kubernetes 1.20 to DaemonSets, and back to static pods, also after a reboot has stopped it.
  - Operations that change a cluster refuse a self-hosted control plane with ``SelfHosted``. ``health.yml`` reports it, and ``reset.yml`` removes it.
