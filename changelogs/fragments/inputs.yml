---
minor_changes:
  - cluster_charts - an entry can have ``skip_crds`` and ``wait``.
bugfixes:
  - cluster_charts - only ``adopt`` overwrites the definitions of another owner. It also works for releases with client-side apply.
  - cluster_charts - from its next change on, Cilium's preset restarts pods for changed settings, and uses portmap beside kube-proxy.
  - health.yml - reports a ``hostPort`` that has no effect with Cilium.
