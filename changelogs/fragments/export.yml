---
minor_changes:
  - The playbook ``export.yml`` writes the inventory of a running cluster to ``export_path``, with the modules ``export_info`` and ``export_inventory``.
  - site - takes over a cluster of kubespray with ``take_over_confirm``, without a drain. The module ``kubespray_node`` changes one node.
  - site - the takeover moves the nodes from kubespray's nginx to the local proxies. While a workload needs nginx, it stays, and new workers are refused.
  - site - a value in ``cluster_node_kubelet_configuration`` that the kubelet already has is no longer among the changed settings. The plan names it separately.
  - The playbook ``take_over_etcd.yml`` turns kubespray's etcd service into a stacked etcd, one member at a time, with the module ``kubespray_etcd``.
bugfixes:
  - health - checks cluster DNS and the pod network also if the Service has the name ``coredns``.
  - remove_node - finds a control plane whose host also runs a member of an existing etcd with another name. It never removes such a member.
  - kubeadm_join - the reset before a repeated join no longer empties ``/var/lib/etcd`` on workers and with external etcd.
  - site - a kubelet setting that all kubelets have, and that only ``kubelet-config`` lacks, is no longer among the changed settings.
  - Modules report a request that the API or etcd did not answer, or rejected, with the code ``RequestFailed``.
  - site - does not call a host of ``cluster_dead`` missing from the inventory, or a member that is down missing from ``cluster_etcd_endpoints``.
  - user_access - repeats a certificate request that failed because a member of etcd is dead.
