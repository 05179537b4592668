---
minor_changes:
  - >-
    With kube-vip, a control plane gives the virtual IP to a healthy one before a planned restart or its removal.
    The API no longer waits for kube-vip's Lease to expire.
bugfixes:
  - >-
    A reboot or an upgrade no longer takes down the only host that can serve the endpoint. The plan stops with the code
    ``NoStandby``, which ``cluster_kubeadm_ignore_preflight_errors`` can ignore.
  - After a changed manifest was rolled back, the error says whether the etcd member or the API server came back.
