---
minor_changes:
  - bundle - ``bundle_systems`` accepts ``ubuntu-26.04``, which is untested.
  - export - the report names registry mirrors of other tools, and a CoreDNS of kubespray that an upgrade replaces.
bugfixes:
  - >-
    export - only the present hosts keep containerd's ``base_runtime_spec`` and the path of runc, because new hosts lack
    these files. In an earlier export of a cluster of kubespray, move both from ``group_vars/all.yml`` to the present hosts.
  - bundle - containerd 1 imports images that also list a 32-bit platform.
  - bundle - the placeholder ``auto`` in Istio's charts no longer counts as an image.
  - site - the run checks port 7946 for MetalLB, and opens it if ``cluster_firewall`` is ``open``.
  - site, upgrade - if a network policy selects cluster DNS, a request from the host without an answer is only a warning.
  - site, upgrade - a crashing cloud controller no longer counts as a static pod, and does not fail the run.
  - site, upgrade - a critical pod of a DaemonSet that is not Ready causes a warning, also if it has not crashed.
  - health - a virtual kubelet without ``/healthz`` no longer fails the report.
