---
minor_changes:
  - Plans - each step stands once, in the order in which it happens, and names the host that changes. The texts of many steps are new.
bugfixes:
  - site - the plan names the roles that users get or lose, and the kubeconfigs that the run writes. A new administrator changed only the digest.
  - site - changes of kube-vip, of timers and of the record of the settings are steps of the plan.
  - site - the plan refuses a kubeconfig that Git tracks. The run failed at its end.
  - site - the plan for a node that joins a hardened cluster no longer reads as if hardening was off.
  - recover - a repair changes no encryption keys, and writes no Secrets again, unless its first plan says so.
  - upgrade - the snapshot, and the import and deletion of images, are steps of the plan.
  - certificates - the plan names the kubeconfigs that are due. It refuses any renewal that would stop at a dead etcd member.
  - certificates - the summary names certificates that expire within ``certificates_days``, but are too new to be renewed.
  - site - the plan names objects of manifests and of the pod network that differ from the cluster. They count as drift, and need an approval.
  - site - a new user, or a new group of a user, needs an approval. The first run records the present users in the ConfigMap ``kubeadm-ha-users``.
  - site - the plan refuses a ClusterRole in ``cluster_users`` that does not exist, unless a chart or a manifest of the run may bring it.
  - upgrade, recover - the pull of images, the restart of pods with former certificates, and the snapshot of a repair are steps of the plan.
  - site - with ``--check``, the plan refuses a package that no repository has, also if the host's lists of apt are old or empty.
