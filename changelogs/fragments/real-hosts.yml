---
minor_changes:
  - The plan names a ``base_runtime_spec`` or a ``BinaryName`` in ``cluster_containerd_cri_settings`` that a host lacks (``RuntimeFile``).
  - If Ansible waits in vain for the password prompt of sudo-rs, the plan names the setting for Ubuntu 26.04.
bugfixes:
  - upgrade - from Kubernetes 1.32 on, the CoreDNS of kubespray stays, also without ``dns.disabled``. For older versions, whose
    kubeadm cannot skip it, the plan warns.
  - export - a cluster of kubespray without ``dns.disabled`` gets ``addon/coredns`` in ``cluster_kubeadm_skip_phases``. The plan
    refused its ``clusterDNS`` before.
