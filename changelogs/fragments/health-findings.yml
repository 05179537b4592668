---
minor_changes:
  - health - warns about an unknown code in ``health_waivers``, and names the nearest one.
  - site - warns about a misspelt code in ``cluster_kubeadm_ignore_preflight_errors``.
  - health, reboot, upgrade - find missing and damaged files, disabled services and lost permissions, with which a program
    would not start again. Reboots and upgrades refuse to restart it.
bugfixes:
  - health, upgrade - find volumes that were mounted by hand into a control plane pod. The upgrade refuses to drop them.
