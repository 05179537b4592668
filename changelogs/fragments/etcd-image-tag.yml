---
minor_changes:
  - >-
    site.yml - the plan warns with ``EtcdVersion`` if the ``imageTag`` of etcd hosts skips a minor version, goes
    back to an older one, or lacks a necessary patch release.
  - >-
    upgrade.yml - the plan warns with ``EtcdVersion`` if the cluster pins a stacked etcd that is too old for the new
    kubeadm.
bugfixes:
  - >-
    If a static pod ends with a panic after a change, the error quotes the panic instead of the last line of its
    stack trace.
