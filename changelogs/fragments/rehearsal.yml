---
minor_changes:
  - >-
    upgrade.yml - the new kubeadm rehearses its step on all hosts before the first restart, also with ``--check``. The plan refuses what would
    stop the run halfway, such as a wrong certificate, a full folder, an immutable file or a failed download of kubeadm.
  - upgrade.yml - a pod of the new CoreDNS tries a Corefile with plugins that kubeadm does not know. If it starts, the upgrade goes on.
  - upgrade.yml - a control plane that cannot pull an image stops the run before the first restart.
  - site.yml - kubeadm rehearses each join. If it fails on one host, no host joins.
  - site.yml, upgrade.yml - refuse a range in ``/etc/subuid`` with which the kubelet of Kubernetes 1.37.3 or later does not start.
  - kubeadm_join - add the option ``rehearse``.
  - held_packages, verified_binaries - add the option ``download_to``.
bugfixes:
  - upgrade.yml - while the run waits for the API server, it no longer says that it waits for images.
