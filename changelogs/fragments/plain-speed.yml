---
minor_changes:
  - Runs no longer change the garbage collection of Ansible or patch Python's zipimport on hosts, and upgrades no longer
    annotate mirror pods to hurry the kubelet. These shortcuts relied on the internals of other programs. Runs and upgrades
    take somewhat longer without them.
