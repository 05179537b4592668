---
minor_changes:
  - health - warns about an unknown code in ``health_waivers``, and names the nearest one.
  - site - warns about a misspelt code in ``cluster_kubeadm_ignore_preflight_errors``.
bugfixes:
  - health, upgrade - find volumes that were mounted by hand into a control plane pod. The upgrade refuses to drop them.
