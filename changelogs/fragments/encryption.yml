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
  - >-
    A control plane that joins by hand, or with the module ``kubeadm_join`` alone, needs the keys of a cluster with encrypted Secrets.
    Copy ``/etc/kubernetes/kubeadm.ha/encryption`` to it first. ``site.yml`` and the role ``control_plane_join`` do this.
  - >-
    A new control plane needs the package ``python3-cryptography``, for the keys of encrypted Secrets and for its backups. If a host
    cannot install it, put it into the host's image, or set ``cluster_encryption: none``.
minor_changes:
  - The timer for certificates also renews those of etcd on its own hosts, and the API servers' certificates for it.
  - A host that is off when the timer for certificates is due runs it after its next boot.
