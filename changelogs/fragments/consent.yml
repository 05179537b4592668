---
breaking_changes:
  - >-
    ``site.yml`` refuses an ``imageTag`` for etcd hosts that is no supported next release, because etcd cannot go back. To try such a tag
    anyway, add ``EtcdVersion`` to ``cluster_kubeadm_ignore_preflight_errors``.
bugfixes:
  - >-
    With an exported inventory, ``site.yml`` no longer removes the proxy, the passwords of registries, and that of the virtual IP.
    The export refers to variables such as ``vault_cluster_proxy``, and the plan fails until you define them.
