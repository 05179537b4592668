---
minor_changes:
  - site.yml - the plan warns with ``EtcdVersion`` if the ``imageTag`` of etcd hosts skips a minor version, goes back to an older one, or lacks a necessary patch release.
  - upgrade.yml - the plan warns with ``EtcdVersion`` if the cluster pins a stacked etcd that is too old for the new kubeadm.
