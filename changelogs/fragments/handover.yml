---
minor_changes:
  - >-
    With kube-vip, a control plane gives the virtual IP to a healthy control plane before a planned restart or its
    removal. Clients of the API no longer have to wait until kube-vip's Lease expires.
  - >-
    etcd's leader gives its role to another member before its restart, the reboot of its host, or its removal. Writes do
    not have to wait for an election.
bugfixes:
  - >-
    reboot.yml, upgrade.yml - the run no longer takes down the only host that can serve the control plane endpoint. The
    plan stops with the code ``NoStandby``, which ``cluster_kubeadm_ignore_preflight_errors`` can ignore.
  - >-
    If a run rolls back the changed manifest of a static pod, its error says whether the etcd member or the API server
    came back.
