---
major_changes:
  - playbooks - a run that changes the cluster holds a lease. Another run waits for it, up to ``cluster_lease_wait_seconds``.
  - playbooks - each plan has a digest. With ``cluster_approved_plan``, a run applies only that plan. The workflows for AWX
    pass the digest through their approval.
minor_changes:
  - playbooks - all return the statistic ``operation_result`` with the plan, the errors and the next command.
  - playbooks - each plan names the unfinished work of other playbooks, with the command that continues it.
  - node_drain - the option ``owner`` names who has cordoned the node. The playbooks leave the nodes of other owners cordoned.
  - kubeconfigs - with the option ``only_renew``, it creates no kubeconfig and changes no binding.
bugfixes:
  - playbooks - none contacts a host in the group ``cluster_dead``, and none succeeds if ``--limit`` leaves it no host.
  - upgrade, reboot - the run does not drain the next batch after a worker has become unreachable.
  - remove_node, certificates, recover - changes in the inventory wait for ``site.yml``. A changed port of the load balancers
    does not close the endpoint during the removal of a control plane.
  - upgrade - refuses changed settings of the container runtime and of etcd hosts, which its plan does not show. Run
    ``site.yml`` first, or add ``UnappliedChange`` to ``cluster_kubeadm_ignore_preflight_errors``.
  - upgrade, recover, site, certificates - they do not advise each other in a circle, for example after a control plane has
    died during an upgrade.
  - site - can raise the quota of an etcd that has the alarm ``NOSPACE``.
  - api_server_etcd - restores the manifest if the API server does not start.
  - kubeadm_upgrade - checks the other API servers again when it has the lock.
  - kubelet_settings, kubelet_upgrade - the restarted kubelet has to renew the Lease of its node.
  - local_proxy - does not close the connections to a slow API server if that is the only one.
  - kubeadm_init - continues once if a proxy or load balancer closes the connection of kubeadm.
  - cluster_node - with the hardened profile, the kubelet of a removed node gets no further serving certificate.
