---
minor_changes:
  - cluster_charts - an entry can have ``values_files``, ``skip_crds`` and ``wait``.
  - cluster_control_plane_files - ``src`` names a file on the controller.
  - plan.yml - warns of values that probably have another effect than intended, and of Helm v4.2.1.
bugfixes:
  - cluster_charts - only ``adopt`` overwrites the definitions of another owner. It also works for releases with client-side apply.
  - cluster_charts - from its next change on, Cilium's preset restarts pods for changed settings, and uses portmap beside kube-proxy.
  - health.yml - reports a ``hostPort`` that has no effect with Cilium.
  - plan.yml - accepts dates in the values of charts, booleans and numbers as text in entries, and the host variables of NetBox.
  - plan.yml - refuses manifests that were joined without ``---``, and a comment that has become a part of a value.
  - Messages name a missing file. Operations warn of shortened names of their variables, and of ``y`` as a boolean.
