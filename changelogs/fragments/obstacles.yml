---
minor_changes:
  - reboot.yml - the plan refuses a host whose boot would lose a mount of a data folder, an address, a needed service or a kernel module.
  - site.yml - the plan refuses a join beside an etcd learner of another machine, and one that an admission policy, a quota or a webhook denies.
  - kubeadm_reset - refuses before its first change if it cannot delete a file. The plans of reset.yml and remove_node.yml check this, too.
breaking_changes:
  - >-
    remove_node.yml, recover.yml - the plan refuses to delete a Node object that has a finalizer, or whose deletion the API server denies.
    If the controller of the finalizer runs, add ``NodeDeletion`` to ``cluster_kubeadm_ignore_preflight_errors``.
  - >-
    site.yml - the plan refuses a join for which a binding of kubeadm is missing. If you approve the certificates of new nodes yourself,
    add ``MissingPermissions`` to ``cluster_kubeadm_ignore_preflight_errors``.
bugfixes:
  - reboot.yml - with ``reboot_update``, ``--check`` finds the same updates as the run. It used old lists of packages.
  - reboot.yml - the plan lists the hosts in the order of the run, and a host that stays off ends the run with advice.
  - reboot.yml, upgrade.yml - wrong timeouts, batches and numbers of nodes are refused before any host is contacted.
  - cluster_node - waits for finalizers, and names those that keep the node.
  - health.yml - names an etcd learner that does not answer with its address, and with the code ``EtcdLearner``.
  - recover.yml - the diagnosis does not advise site.yml, which the repair runs itself.
  - remove_node.yml - the summary does not take a running node outside the inventory for one that is away.
  - recover.yml - the advised command for an interrupted restore has the path of the private key. Without it, that command was refused.
  - reboot.yml, upgrade.yml - a run that only uncordons the node of an interrupted one also spreads cluster DNS again.
  - A restart of a control plane does not wait for two minutes for the API server of a dead one.
  - upgrade.yml - the steps name the upgrade of CoreDNS and kube-proxy, and the restart of the container runtime.
