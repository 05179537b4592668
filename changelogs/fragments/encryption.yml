---
breaking_changes:
  - >-
    Secrets are encrypted in etcd by default, from Kubernetes 1.26 on. A running cluster gets this from its next
    ``upgrade.yml``, which stops with ``ChoiceNeeded`` if it finds your own backups of etcd. Add the folder
    ``/etc/kubernetes/kubeadm.ha/encryption`` to such backups. To keep Secrets unencrypted, set ``cluster_encryption: none``.
  - >-
    The timer that renews certificates is on by default, and the next ``site.yml`` installs it without a restart. A missing or
    empty ``cluster_certificate_renewal`` no longer removes it. To do without it, set ``cluster_certificate_renewal: none``.
  - >-
    A missing variable no longer turns off a part of the security profile. To turn parts off, set
    ``cluster_security_profile: default``, or the variable of the part, such as ``cluster_audit_log: false`` or ``cluster_oidc: {}``.
