---
ancestor: null
releases:
  0.1.0:
    changes:
      major_changes:
        - plan - shows what ``site`` would do, and why.
        - recover - diagnoses a cluster and repairs it, also after a lost quorum of
          etcd.
        - remove_node - removes a host from the cluster, dead or alive.
        - reset - removes a cluster from its hosts.
        - site - builds a cluster with load balancers and with stacked or external
          etcd, and adds hosts to it.
        - snapshot, open_snapshot - take encrypted snapshots of a cluster, and open
          them.
      release_summary: The first release builds and repairs highly available Kubernetes
        clusters with kubeadm.
    fragments:
      - 0.1.0.yml
    modules:
      - description: Change the etcd endpoints of this host's API server
        name: api_server_etcd
        namespace: ''
      - description: Sign requests for etcd certificates on the host with its CA
        name: certificate_issue
        namespace: ''
      - description: Request and install certificates for etcd
        name: certificate_request
        namespace: ''
      - description: Wait until a cluster is healthy
        name: cluster_health
        namespace: ''
      - description: Delete a node from the cluster
        name: cluster_node
        namespace: ''
      - description: Plan the actions for each host
        name: cluster_plan
        namespace: ''
      - description: Take an encrypted snapshot of a cluster
        name: cluster_snapshot
        namespace: ''
      - description: Show and check what is in a snapshot
        name: cluster_snapshot_info
        namespace: ''
      - description: Decrypt a snapshot that is on this host
        name: cluster_snapshot_open
        namespace: ''
      - description: Configure a container runtime for Kubernetes
        name: container_runtime
        namespace: ''
      - description: Stop or start the control plane's pods on this host
        name: control_plane_pods
        namespace: ''
      - description: Create etcd's CA on this host
        name: etcd_authority
        namespace: ''
      - description: Add, promote, move or remove a member of etcd
        name: etcd_member
        namespace: ''
      - description: List the members of etcd and their health
        name: etcd_member_info
        namespace: ''
      - description: Restore etcd on this host after its quorum is lost
        name: etcd_restore
        namespace: ''
      - description: Take an unencrypted snapshot of etcd
        name: etcd_snapshot
        namespace: ''
      - description: Run an etcd member on this host as a static pod
        name: etcd_static_pod
        namespace: ''
      - description: Stop the etcd member of this host so that it can join again
        name: etcd_wipe
        namespace: ''
      - description: Install packages of one version from a signed apt repository,
          and keep them at it
        name: held_packages
        namespace: ''
      - description: Complete an interrupted installation of packages
        name: interrupted_packages
        namespace: ''
      - description: Create and delete credentials for joining hosts
        name: join_credentials
        namespace: ''
      - description: Write a configuration file for kubeadm
        name: kubeadm_config
        namespace: ''
      - description: Create a cluster on this host, or complete an interrupted kubeadm
          init
        name: kubeadm_init
        namespace: ''
      - description: Make this host a node of a cluster
        name: kubeadm_join
        namespace: ''
      - description: Remove a cluster from this host
        name: kubeadm_reset
        namespace: ''
      - description: Write kubeconfigs of the administrator and of users on the controller
        name: kubeconfigs
        namespace: ''
      - description: Clear the caches of API objects on this node, while no API server
          answers
        name: kubelet_restart
        namespace: ''
      - description: Apply objects to the cluster
        name: kubernetes_objects
        namespace: ''
      - description: Drain a node, or make it schedulable again
        name: node_drain
        namespace: ''
      - description: Collect information about a host for the plan
        name: node_info
        namespace: ''
      - description: Set labels and taints of nodes
        name: node_labels
        namespace: ''
      - description: Configure the kernel and swap of a host for Kubernetes
        name: node_settings
        namespace: ''
      - description: Encrypt the certificates and keys that control planes share
        name: pki_export
        namespace: ''
      - description: Receive the certificates and keys that control planes share
        name: pki_import
        namespace: ''
      - description: Check whether hosts may be reset
        name: reset_plan
        namespace: ''
      - description: Write the files of a service, and restart it if needed
        name: service_config
        namespace: ''
      - description: Encrypt the key of a snapshot for a host
        name: snapshot_key
        namespace: ''
      - description: Sign client certificates with the cluster's CA, and bind users
          to roles
        name: user_access
        namespace: ''
      - description: Download programs and verify their checksums
        name: verified_binaries
        namespace: ''
      - description: Check that exactly one machine has a virtual IP address
        name: virtual_ip_info
        namespace: ''
    objects:
      role:
        - description: Decide what each host needs, and why
          name: cluster_plan
          namespace: null
        - description: Wait until the cluster is healthy, and write a kubeconfig
          name: cluster_verify
          namespace: null
        - description: Prepare a node for the pod network
          name: cni
          namespace: null
        - description: Install and configure a container runtime
          name: container_runtime
          namespace: null
        - description: Create a cluster on this host, or complete an interrupted kubeadm
            init
          name: control_plane_init
          namespace: null
        - description: Join this host as a control plane
          name: control_plane_join
          namespace: null
        - description: Run an etcd member on a host that is not a node of the cluster
          name: etcd
          namespace: null
        - description: Restore etcd on this host, as its only member
          name: etcd_restore
          namespace: null
        - description: Install kubeadm, kubelet, kubectl, crictl and CNI plugins
          name: kubernetes_packages
          namespace: null
        - description: Balance the API servers with HAProxy
          name: load_balancer
          namespace: null
        - description: Set labels and taints of nodes
          name: node_labels
          namespace: null
        - description: Prepare a host for Kubernetes
          name: preflight
          namespace: null
        - description: The old name of the role recover
          name: recovery
          namespace: null
        - description: Remove the cluster from this host
          name: reset
          namespace: null
        - description: Check if these hosts may be reset
          name: reset_plan
          namespace: null
        - description: Take an encrypted snapshot of the cluster, and store it on
            the controller
          name: snapshot
          namespace: null
        - description: The old name of the role open\_snapshot
          name: snapshot_open
          namespace: null
        - description: Move a virtual IP address between load balancers with keepalived
          name: virtual_ip
          namespace: null
        - description: Join this host as a worker
          name: worker_join
          namespace: null
    plugins:
      callback:
        - description: Show the time of each play
          name: phases
          namespace: null
      filter:
        - description: The socket of a container runtime
          name: cri_socket
          namespace: null
        - description: The pause image of a Kubernetes version
          name: sandbox_image
          namespace: null
      lookup:
        - description: The objects of a pod network
          name: network_objects
          namespace: null
    release_date: '2026-11-21'
  1.0.0:
    changes:
      breaking_changes:
        - Several roles, modules and variables of release 0.1 have other names, and
          its snapshots do not open. Release 1.1 accepts both again, so upgrade from
          0.1 directly to 1.1.
      major_changes:
        - certificates - lists all certificates and renews them, also after they have
          expired. Replaces the cluster's CA while the cluster serves.
        - etcd_maintenance - defragments etcd, one member after the other.
        - extensions/patterns - creates job templates, surveys, workflows and schedules
          for all playbooks in AWX.
        - inventories/vagrant - creates machines with Vagrant, to try a cluster on
          one computer.
        - reboot - reboots the hosts that need it, one after the other.
        - rehearse_restore - tests a snapshot beside the running cluster.
        - site - applies changed settings of Kubernetes to a running cluster.
        - site - takes over clusters that were created with kubeadm.
        - snapshot - writes the format of age.
        - upgrade - upgrades a cluster, also over several minor versions in one run.
          First restarts etcd with a newer patch release if its next minor version
          needs that.
      release_summary: This release adds upgrades, reboots, the renewal of certificates,
        CA rotation, the maintenance of etcd, and job templates for AWX.
    fragments:
      - 1.0.0.yml
    modules:
      - description: Prepare a host of a cluster for its shutdown
        name: before_shutdown
        namespace: ''
      - description: List the certificates of a host with their expiry dates
        name: certificate_info
        namespace: ''
      - description: Renew certificates with kubeadm
        name: certificate_renew
        namespace: ''
      - description: Plan the renewal of certificates
        name: certificates_plan
        namespace: ''
      - description: Replace the cluster's CA on a node
        name: cluster_ca
        namespace: ''
      - description: Publish the CAs that a control plane trusts
        name: cluster_ca_published
        namespace: ''
      - description: Distribute the pods of cluster DNS over several nodes
        name: cluster_dns
        namespace: ''
      - description: Apply a changed ClusterConfiguration to the control plane pods
          of this host
        name: control_plane_settings
        namespace: ''
      - description: Restart this host's etcd member with another image
        name: etcd_image
        namespace: ''
      - description: Defragment the members of etcd, and end a lack of space
        name: etcd_maintenance
        namespace: ''
      - description: Record that a host is prepared
        name: host_prepared
        namespace: ''
      - description: Restart kube\-proxy with another configuration
        name: kube_proxy_settings
        namespace: ''
      - description: Upgrade the control plane pods of this host with kubeadm
        name: kubeadm_upgrade
        namespace: ''
      - description: Renew certificates that the kubelet does not renew itself
        name: kubelet_certificate
        namespace: ''
      - description: Restart the kubelet with another configuration
        name: kubelet_settings
        namespace: ''
      - description: Restart the kubelet with the version that is installed
        name: kubelet_upgrade
        namespace: ''
      - description: Wait until the node of a rebooted host is Ready
        name: node_ready
        namespace: ''
      - description: Decrypt a snapshot of a cluster on a host
        name: open_snapshot
        namespace: ''
      - description: Find out whether a host needs a reboot
        name: reboot_info
        namespace: ''
      - description: Decide which hosts of a cluster to reboot
        name: reboot_plan
        namespace: ''
      - description: Diagnose a broken cluster, and plan its recovery
        name: recover_plan
        namespace: ''
      - description: Rehearse the restore of a snapshot beside the running cluster
        name: rehearse_restore
        namespace: ''
      - description: Plan the removal of a host
        name: remove_node_plan
        namespace: ''
      - description: Restart static pods that run with former certificates
        name: static_pod_restart
        namespace: ''
      - description: Decide how a cluster gets to another version of Kubernetes
        name: upgrade_plan
        namespace: ''
    objects:
      role:
        - description: List certificates with their expiry dates, and plan their renewal
          name: certificates
          namespace: null
        - description: Defragment etcd, and end a lack of space
          name: etcd_maintenance
          namespace: null
        - description: Decrypt a snapshot of a cluster on this host
          name: open_snapshot
          namespace: null
        - description: Plan the reboots of a cluster's hosts
          name: reboot
          namespace: null
        - description: Diagnose a cluster
          name: recover
          namespace: null
        - description: Rehearse the restore of a snapshot on this control plane
          name: rehearse_restore
          namespace: null
        - description: Plan the upgrade of a cluster
          name: upgrade
          namespace: null
    plugins:
      callback:
        - description: Show plays with hosts, changes, failures and messages
          name: compact
          namespace: null
      filter:
        - description: Environment variables for a proxy
          name: proxy_environment
          namespace: null
        - description: Packages of a container runtime
          name: runtime_packages
          namespace: null
      lookup:
        - description: All settings for the preparation of a host
          name: host_settings
          namespace: null
        - description: The stored snapshots of a cluster
          name: snapshots
          namespace: null
    release_date: '2026-12-26'
  1.1.0:
    changes:
      breaking_changes:
        - A playbook fails if the inventory or ``--limit`` leaves it no host. Check
          the inventories of scheduled jobs.
        - A restore takes the version and the settings from the inventory. Add the
          flags that you have set by hand to the inventory.
        - A run that changes the cluster waits for another such run. Upgrade the collection
          on all controllers, because release 1.0 ignores the lease.
        - Runs start a probe pod in ``kube-system`` on each node that they join or
          restart. Allow this pod in your policies. Otherwise the run warns.
        - The plan refuses new hosts with version 8 of the Red Hat family, whose Python
          is too old. Use version 9 or 10.
        - 'The pods of Flannel and Calico restart once, to use the address of each
          node. To keep their own choice, set ``cni_node_address: false``.'
        - '``site.yml`` applies the flags and the data folder of a stacked etcd to
          a running cluster. Read the plan. To keep the present values, put them into
          the inventory.'
        - '``snapshot_keep`` also deletes old snapshots of format 1. Move those that
          you want to keep to another folder.'
        - '``upgrade.yml`` refuses other changes that wait in the inventory. Run ``site.yml``
          before you change the version.'
      bugfixes:
        - Advice with ``--limit`` and ``-e`` works for each name of a host, also for
          an IPv6 address.
        - An unknown Kubernetes version no longer brings the advice to remove valid
          settings.
        - Checks repeat a dry run that fails because an etcd host has just rebooted.
        - Damaged OpenPGP keys and snapshots cause a clear error, and no longer a
          run that hangs.
        - Manifests can have ``=`` as a value, repeated anchors, lists of one kind,
          and the numbers ``0o644`` and ``1e+06``.
        - Messages name a missing file. Operations warn of shortened names of their
          variables, and of ``y`` as a boolean.
        - Modules reach an etcd member that listens on ``::1``.
        - Modules report a request that the API or etcd did not answer, or rejected,
          with the code ``RequestFailed``.
        - No message shows a part of a password that looks like a template.
        - The plan checks a role's own name for a ``cluster_`` variable by the same
          rules.
        - The plan refuses a manifest without objects, a path instead of a patch,
          and an unknown phase to skip.
        - The plan refuses values that systemd, HAProxy, keepalived, kubeadm or a
          container runtime would read differently.
        - api_server_etcd - restores the manifest if the API server does not start.
        - certificates - in stage 2 of a CA rotation, a worker waits for its new certificate
          instead of keeping the former one.
        - certificates, reboot, rehearse_restore, reset, upgrade - fail if the inventory
          has none of their groups, instead of doing nothing.
        - cluster_snapshot_info - reads a snapshot that was taken right after a restore.
        - cni - Flannel and Calico use the address of each node. Their pods restart
          once for this. ``cni_node_address=false`` keeps their own choice.
        - cni - Flannel does not take the virtual IP for the address of its node.
          Where a node is also a load balancer, the pods of Flannel restart once.
        - cni - the service ``bridge-network`` accepts a CA without key identifiers
          also with Python 3.13. It restarts once.
        - cni - the service ``bridge-network`` restores its rule for masquerading
          within ten seconds. A reload of firewalld can remove it.
        - container_runtime - installs ``container-selinux`` for CRI-O, and accepts
          the runtimes that its package defines.
        - container_runtime - removes a byte order mark from the CA of a mirror.
        - etcd_restore - the folder of an interrupted earlier restore does not make
          the next one report success without restoring.
        - health, recover - repeat a read if the load balancer ends its connection,
          or has no ready API server for a few seconds.
        - health, upgrade - find volumes that were mounted by hand into a control
          plane pod. The upgrade refuses to drop them.
        - kubeadm_init - continues once if a proxy or load balancer closes the connection
          of kubeadm.
        - kubeadm_join - Pods start on a host that joins again after ``kubeadm reset``
          and ``kubectl delete node``. The module removes the unused bridge with the
          address of the former pod subnet.
        - kubeadm_join - the reset before a repeated join no longer empties ``/var/lib/etcd``
          on workers and with external etcd.
        - kubeadm_upgrade - checks the other API servers again when it has the lock.
        - kubelet_settings, kubelet_upgrade - the restarted kubelet has to renew the
          Lease of its node.
        - kubernetes_packages - does not replace the CNI plugins that Calico installs.
        - load_balancer - listens on IPv6 in an IPv6 cluster whose endpoint has a
          name.
        - load_balancer - uses a folder that the Red Hat family has for the socket
          of HAProxy, and allows its ports in SELinux.
        - plan.yml - accepts dates in the values of charts, booleans and numbers as
          text in entries, and the host variables of NetBox.
        - plan.yml - refuses manifests that were joined without ``---``, and a comment
          that has become a part of a value.
        - playbooks - a step for one control plane after the other does not go on
          with the next one if a host becomes unreachable.
        - playbooks - none contacts a host in the group ``cluster_dead``, and none
          succeeds if ``--limit`` leaves it no host.
        - preflight - keeps a default route from router advertisements when it turns
          on IPv6 forwarding.
        - recover - between the stages of a CA rotation, a control plane that has
          lost etcd's data gets a controller manager that can sign.
        - recover - hosts that return after a restore do not replace the restored
          data.
        - recover - looks for the data of etcd in the folder that its pod mounts.
        - recover - makes the complete plan of ``site`` before it removes a member
          or a node. Before, it missed errors such as a package repository that does
          not answer. The diagnosis also prints the errors of this plan.
        - recover - no longer fails at its end if the inventory has the first control
          plane in ``cluster_dead``.
        - recover - the mixed versions of an unfinished upgrade do not block a repair.
        - recover - the summary of a failed run says ``Not finished`` instead of ``Repaired``.
        - recover - with an empty or null ``recover_private_key``, restores ``recover_snapshot``.
          Before, it could restore the older data of an earlier restore.
        - rehearse_restore - large Secrets need less memory.
        - rehearse_restore - refuses an empty or null ``rehearse_restore_private_key``
          before it contacts a host.
        - remove_node - finds a control plane whose host also runs a member of an
          existing etcd with another name. It never removes such a member.
        - remove_node, certificates, recover - changes in the inventory wait for ``site.yml``.
          A changed port of the load balancers does not close the endpoint during
          the removal of a control plane.
        - reset - removes kube-proxy's tables of nftables, and its sets of addresses.
        - site - a kubelet setting that all kubelets have, and that only ``kubelet-config``
          lacks, is no longer among the changed settings.
        - site - a move of etcd's data folder can be undone on a full disk, and after
          the new folder has lost its data. A bind mount of the same folder causes
          no move.
        - site - accepts the kernel of the Red Hat family 9. It refuses new hosts
          with version 8, whose Python is too old.
        - site - an undone move of etcd's data folder leaves no copies of the data.
          After such a move with 1.0.0, delete the folders ``member-TIME`` in both
          places, because they contain all Secrets.
        - site - can raise the quota of an etcd that has the alarm ``NOSPACE``.
        - site - check mode works with empty lists of apt, and with new repositories
          of dnf.
        - site - creates ``/etc/kubernetes/manifests`` on a worker that joins, so
          that its kubelet does not log an error each second.
        - site - does not call a host of ``cluster_dead`` missing from the inventory,
          or a member that is down missing from ``cluster_etcd_endpoints``.
        - site - fails if the cluster has no scheduler, or if Services, the pod network
          or cluster DNS do not work.
        - site - refuses a new host whose firewall surely blocks what the cluster
          needs, before it changes any host. To ignore this, add ``Firewalld`` to
          ``cluster_kubeadm_ignore_preflight_errors``.
        - site - refuses a password for an IPv6 virtual IP, and a manifest of Cilium
          without a family of the pod subnet.
        - site - refuses an existing etcd before 3.5.24 for Kubernetes 1.34.2 and
          later, as kubeadm does.
        - site - refuses new hosts that send from a temporary IPv6 address, and accepts
          addresses from DHCPv6 beside a virtual IP.
        - site - sets a sysctl again that was changed on a host.
        - site, recover - a joining control plane gets the files that are mounted
          by hand on the others.
        - site, recover - start a kubelet that was stopped on a node of the cluster.
        - site, remove_node - use ``cluster_proxy`` for the packages of sealed joins,
          and of load balancers that are restored.
        - site, upgrade - a crashing cloud controller no longer counts as a static
          pod, and does not fail the run.
        - site, upgrade - a critical pod of a DaemonSet that is not Ready causes a
          warning, also if it has not crashed.
        - site, upgrade - if a network policy selects cluster DNS, a request from
          the host without an answer is only a warning.
        - site.yml - keeps the release of Calico after an upgrade of Kubernetes, and
          warns instead.
        - site.yml refuses another endpoint that the certificates lack, or for which
          the load balancers would drop the present one.
        - site.yml refuses to join a control plane to a cluster without ``controlPlaneEndpoint``
          before it changes anything.
        - snapshot - hosts in the group ``cluster_dead`` are not contacted.
        - snapshot - runs for two clusters can use one folder at the same time.
        - upgrade - does not restart etcd with a newer patch release if ``imageTag``
          keeps it at its minor version.
        - upgrade - refuses changed settings of the container runtime and of etcd
          hosts, which its plan does not show. Run ``site.yml`` first, or add ``UnappliedChange``
          to ``cluster_kubeadm_ignore_preflight_errors``.
        - upgrade - refuses changes by hand in the manifest of etcd, copies of manifests,
          and a control plane without its label.
        - upgrade - refuses to undo settings that only one kubelet has, and changed
          values of kubeadm's own flags.
        - upgrade - restarts static pods that run with a former certificate, such
          as kube-vip.
        - upgrade - uses ``cluster_proxy`` to ask for the newest release of each minor
          version.
        - upgrade, reboot - spread cluster DNS again after a drain has left its pods
          on one node.
        - upgrade, reboot - the run does not drain the next batch after a worker has
          become unreachable.
        - upgrade, recover, site, certificates - they do not advise each other in
          a circle, for example after a control plane has died during an upgrade.
        - user_access - repeats a certificate request that failed because a member
          of etcd is dead.
        - virtual_ip - an IPv6 address with a prefix is not the source of connections,
          which etcd would refuse.
      deprecated_features:
        - The roles, variables, modules, options, return values and the callback of
          release 0.1 work again, with a warning. No removal is planned. ``docs/compatibility.md``
          lists their current names.
        - snapshot - public keys in PEM work again, with a warning. Use a key from
          ``age-keygen``.
      major_changes:
        - The playbook ``export.yml`` writes the inventory of a running cluster to
          ``export_path``, with the modules ``export_info`` and ``export_inventory``.
        - The playbook ``health`` reports whether a cluster works, also as JSON, HTML,
          JUnit and metrics for Prometheus.
        - The playbook ``take_over_etcd.yml`` turns kubespray's etcd service into
          a stacked etcd, one member at a time, with the module ``kubespray_etcd``.
        - The presets ``cluster_network_policy``, ``cluster_storage`` and ``cluster_gateway``
          enforce network policies with kube-router, give a StorageClass with local-path-provisioner,
          and serve Gateway API and Ingress with Traefik. ``inventories/sites/production.yml``
          combines them with the hardened profile and backups.
        - bundle.yml - downloads all that an inventory needs. With ``cluster_bundle``,
          hosts need no server. ``artifacts.yml`` prints the list.
        - encryption - shows the state of encryption at rest, rotates its key, or
          turns it off.
        - health - reports nodes that cannot start or end pods. With ``health_probe_pods``,
          it runs a pod on each node.
        - playbooks - a run that changes the cluster holds a lease. Another run waits
          for it, up to ``cluster_lease_wait_seconds``.
        - playbooks - each plan has a digest. With ``cluster_approved_plan``, a run
          applies only that plan. The workflows for AWX pass the digest through their
          approval.
        - recover - a restore builds the control plane again, with the data of the
          snapshot and the version, settings, endpoint and hosts of the inventory.
          It needs no remaining control plane. Its plan names the flags that the inventory
          lacks, which the restore drops.
        - site - ``cluster_security_profile=hardened`` turns on encryption at rest,
          an audit log, Pod Security, limited anonymous access, verified kubelet certificates,
          and the settings of the CIS benchmark. Each part has its own variable.
        - site - takes over a cluster of kubespray with ``take_over_confirm``, without
          a drain. The module ``kubespray_node`` changes one node.
        - site - with ``cluster_backup``, the control planes store encrypted snapshots
          in a folder or an S3 bucket on a schedule.
        - 'site - with ``cluster_load_balancer: local``, each node reaches the API
          through its own HAProxy. This needs no load balancer and no virtual IP.'
        - site.yml - ``cluster_charts`` installs Helm charts. Presets install Cilium,
          metrics-server and MetalLB.
        - site.yml changes the control plane endpoint of a running cluster, with the
          confirmation ``cluster_endpoint_confirm``.
        - upgrade, reboot, remove_node - run your task files ``cluster_hook_before_drain``
          and ``cluster_hook_after_node``.
        - upgrade, reboot, remove_node - the plan asks the API what the drains would
          do, and names data that is lost or left behind.
      minor_changes:
        - If Ansible waits in vain for the password prompt of sudo-rs, the plan names
          the setting for Ubuntu 26.04.
        - Manifests, patches and variables have limits for their size and nesting.
          Input beyond them has the code ``InputLimit``.
        - Operations that change a cluster refuse a self-hosted control plane with
          ``SelfHosted``. ``health.yml`` reports it, and ``reset.yml`` removes it.
        - The module ``host_firewall`` opens firewalld or ufw for a cluster.
        - The module ``host_packages`` installs packages also if the lists of apt
          are empty, and waits ten minutes for its locks.
        - The module ``kube_proxy_mode`` does the steps of a change of kube-proxy's
          mode.
        - The plan names a ``base_runtime_spec`` or a ``BinaryName`` in ``cluster_containerd_cri_settings``
          that a host lacks (``RuntimeFile``).
        - The plan names hosts that are in none of the four groups, and variables
          that look like its own or those of kubespray.
        - The role and the module ``local_proxy`` run a node-local load balancer on
          a node. The lookup ``endpoint`` returns the control plane endpoint with
          its default.
        - With more than 20 hosts, equal hosts share a line in plans, messages, summaries
          and the recap.
        - bundle - ``bundle_systems`` accepts ``ubuntu-26.04``, which is untested.
        - bundle - ``cluster_bundle_skip_images`` leaves out images of charts and
          manifests.
        - bundle - a bundle also has the images that charts and manifests name in
          arguments, variables, custom resources and ConfigMaps. If one of them is
          missing, the run only warns.
        - certificates - gives a kubelet a new client certificate if its file is lost.
        - cluster_charts - an entry can have ``values_files``, ``skip_crds`` and ``wait``.
        - cluster_control_plane_files - ``src`` names a file on the controller.
        - cluster_plan - an inventory with more than 1,000 hosts is refused. To go
          on, add ``TooManyHosts`` to ``cluster_kubeadm_ignore_preflight_errors``.
        - cluster_plan - the plan needs less processor time and memory for each host.
          Facts and messages grow in line with the hosts.
        - cni - the network ``bridge`` supports IPv6 and dual stack.
        - compact - shows what a task waits for after 30 seconds.
        - etcd_snapshot - returns ``sha256``, ``keys``, ``cluster_id`` and ``kube_system_uid``
          again.
        - export - the report names registry mirrors of other tools, and a CoreDNS
          of kubespray that an upgrade replaces.
        - health - reports what a node has used up, different MTUs, zones with etcd's
          quorum, changes that wait for a restart, and the faults that ``plan.yml``
          finds. A cluster that passed can get new warnings.
        - health - the report has the age of the last good backup, and the reason
          of a failed one.
        - health - the report names the anchor of each code in the manual. Each finding
          in ``health.json`` has the new key ``documentation``.
        - health - warns about an unknown code in ``health_waivers``, and names the
          nearest one.
        - health - warns of an unfinished CA rotation.
        - health - with ``health_bundle=true``, collects logs and configurations for
          a support case into one archive, and removes secrets from them.
        - health, reboot, upgrade - find missing and damaged files, disabled services
          and lost permissions, with which a program would not start again. Reboots
          and upgrades refuse to restart it.
        - health.yml - reports failed and missing releases of Helm.
        - helm_release - the option ``force`` upgrades a release that has not changed,
          to create its deleted objects again.
        - kubeconfigs - with the option ``only_renew``, it creates no kubeconfig and
          changes no binding.
        - modules - they need less processor time, because hosts compile each of their
          files once instead of twice.
        - node_drain - the option ``owner`` names who has cordoned the node. The playbooks
          leave the nodes of other owners cordoned.
        - node_drain - waits until volumes are detached, and does not wait for pods
          that are past their grace period.
        - open_snapshot - the file with the private key can have several keys, a byte
          order mark, or UTF-16.
        - open_snapshot, recover, rehearse_restore - read snapshots of format 1 from
          release 0.1, with their X25519 or RSA key.
        - open_snapshot, rehearse_restore - accept the passphrase of a private key
          in PEM.
        - plan.yml - warns of values that probably have another effect than intended,
          and of Helm v4.2.1.
        - playbooks - all return the statistic ``operation_result`` with the plan,
          the errors and the next command.
        - playbooks - each node that a run has joined, restored or restarted has to
          run a pod before the run goes on.
        - playbooks - each plan names the unfinished work of other playbooks, with
          the command that continues it.
        - reboot - with ``reboot_include_load_balancers``, also updates and reboots
          the load balancers.
        - reboot, upgrade - return their plan as data in check mode.
        - recover - can go back to a snapshot while etcd is healthy.
        - recover - prints the findings of the health report, and replaces an etcd
          member whose data is damaged.
        - recover - repairs lost kubelet certificates, missing ConfigMaps of kubeadm
          and changed sysctls.
        - rehearse_restore - ``rehearse_restore_snapshot`` accepts ``latest``.
        - rehearse_restore - reads all Secrets of the snapshot, with the keys in it.
        - remove_node, certificates - refuse what would stop them before the first
          change. A removal waits for the evicted workloads.
        - self_hosting.yml - changes the control plane of Kubernetes 1.20 to DaemonSets,
          and back to static pods, also after a reboot has stopped it.
        - site - ``cluster_control_plane_files`` puts files on all control planes,
          and mounts them.
        - site - ``cluster_oidc`` lets users log in with OpenID Connect.
        - site - a value in ``cluster_node_kubelet_configuration`` that the kubelet
          already has is no longer among the changed settings. The plan names it separately.
        - site - applies flags and the data folder of a stacked etcd, and ``cluster_node_kubelet_configuration``,
          to a running cluster.
        - site - asks the servers for the files that new hosts need, and asks repositories
          with dnf, too.
        - site - changes the mode of kube-proxy one node at a time, removes the rules
          of the former mode, and tries a Service on each node. A node that fails
          gets the former mode again. Nodes outside of the run now wait for a later
          one.
        - site - continues a join that was interrupted before the kubelet had its
          certificate, instead of refusing it with ``CertificateExpired``.
        - site - downloads the programs for the architecture of each host, and repeats
          a failed download.
        - site - etcd's data folder gets the mode 0700.
        - site - holds the package of CRI-O, and warns of nodes whose runtime has
          another version than the wanted one.
        - site - in the mode ``local`` of ``cluster_load_balancer``, ``cluster_external_endpoint``
          names the API for clients outside of the cluster.
        - site - installs containerd from Docker's repository on the Red Hat family,
          and the kernel modules that version 10 lacks.
        - site - installs the release of containerd or CRI-O in ``cluster_container_runtime_version``
          on new hosts. containerd comes from upstream's archive.
        - site - keeps NetworkManager away from the interfaces of Calico and Flannel.
        - site - only warns of a newer release of a supported system.
        - site - refuses changed settings that would undo a change by hand. Ignore
          ``ChangedByHand`` to undo it.
        - site - the takeover moves the nodes from kubespray's nginx to the local
          proxies. While a workload needs nginx, it stays, and new workers are refused.
        - site - warns about a misspelt code in ``cluster_kubeadm_ignore_preflight_errors``.
        - 'site - with ``cluster_firewall: open``, opens the needed ports in firewalld
          or ufw. A reset closes them.'
        - site.yml - hosts join in batches of 25, control planes first.
        - snapshot - ``snapshot_keep`` and the lookup ``snapshots`` also count snapshots
          of format 1.
        - snapshot - ``snapshot_public_key`` accepts several keys.
        - snapshot - ``snapshot_public_key`` can be the path of a file.
        - snapshot - a snapshot also has the files that the control plane mounts or
          reads, and with etcd hosts the key of etcd's CA.
        - upgrade - all hosts download the new binaries and pull the images of Kubernetes
          before the first restart.
        - upgrade - asks the new binaries about flags and feature gates, and names
          requested APIs that the new version lacks.
        - upgrade - ends with a summary.
        - upgrade - keeps changes by hand of CoreDNS and kube-proxy, and prints the
          patch that keeps those of static pods.
        - upgrade - prints the command for a rollback. The name of its snapshot has
          the former version.
        - upgrade - the new controller manager and scheduler start as soon as the
          old ones have ended, without the kubelet's pause.
        - upgrade - upgrades the container runtime while a node is drained, also without
          a new Kubernetes. CRI-O follows the minor version of Kubernetes.
        - upgrade - warns if CRI-O has another minor version than Kubernetes.
        - upgrade, reboot - a batch stays within one zone. ``upgrade_max_nodes`` and
          ``reboot_max_nodes`` end a run early.
        - upgrade, reboot - refuse a drain after which pods could not start again,
          and wait for the workloads after each node.
        - verified_binaries - the option ``download_only`` keeps a verified file for
          a later installation.
      release_summary: This release adds a health report, scheduled backups, a restore
        after a total loss, a hardened profile, Helm charts, offline bundles for an
        air gap, node-local load balancers, and the move from kubespray. Only one
        run at a time changes a cluster, and you can approve its plan. All names and
        snapshots of earlier releases keep working. Read the notes for upgrading before
        the first run.
      security_fixes:
        - In a clone, git and ``ansible-galaxy collection build`` ignore ``NAME.kubeconfig``
          and ``key.txt``, which have private keys.
        - charts - differences hide values with names such as ``Authorization`` and
          ``erlangCookie``.
        - health, export - the support bundle and the export hide values with names
          such as ``dbPass``.
        - helm_release - diffs and errors also hide secrets in flags and in embedded
          files of the values, and below ``secureJsonData``.
        - recover - deletes the decrypted snapshot ``/var/backups/kubeadm.ha/recover.db``,
          which has all Secrets, after the restore. Each run with ``recover_apply``
          also deletes such a file of earlier runs, unless ``recover_snapshot`` names
          it.
        - reset - deletes snapshots that an interrupted restore or rehearsal has decrypted.
        - site - the audit log has exec, attach, port-forward and proxy requests of
          the service accounts in ``kube-system``. A running cluster gets this policy
          with its next upgrade, or its next change of the control plane's settings.
          Until then, the plan warns.
    fragments:
      - 1.1.0.yml
      - applications.yml
      - backup.yml
      - charts.yml
      - compatibility.yml
      - complete-plan.yml
      - endpoint-change.yml
      - export.yml
      - firewall.yml
      - frame.yml
      - health-bundle.yml
      - health-findings.yml
      - health.yml
      - hosts.yml
      - input.yml
      - inputs.yml
      - local-proxy.yml
      - operations.yml
      - presets.yml
      - proxy-mode.yml
      - public-charts.yml
      - real-hosts.yml
      - restore.yml
      - runtimes.yml
      - scale.yml
      - security.yml
      - self-hosting.yml
      - speed.yml
      - suites.yml
      - upstream.yml
    modules:
      - description: Import images of a bundle into containerd, and keep them there
        name: bundle_images
        namespace: ''
      - description: Install Debian packages from files of a bundle
        name: bundle_packages
        namespace: ''
      - description: Give a control plane the timer that stores snapshots
        name: cluster_backup
        namespace: ''
      - description: Let kube\-proxy and kubeadm's ConfigMaps use another control
          plane endpoint
        name: cluster_endpoint
        namespace: ''
      - description: Do one step of the restore of a cluster on this host
        name: cluster_restore
        namespace: ''
      - description: Bring files to a control plane, encrypted for this host
        name: control_plane_files
        namespace: ''
      - description: Find out what drains would do to applications
        name: drain_plan
        namespace: ''
      - description: Do one stage of encryption at rest on this control plane
        name: encryption_keys
        namespace: ''
      - description: Show the state of encryption at rest, and plan its next stages
        name: encryption_plan
        namespace: ''
      - description: Read the settings of a host for an export
        name: export_info
        namespace: ''
      - description: Write the inventory of a running cluster
        name: export_inventory
        namespace: ''
      - description: Report whether a cluster works
        name: health_report
        namespace: ''
      - description: Install, upgrade or uninstall a release of Helm
        name: helm_release
        namespace: ''
      - description: Open firewalld or ufw for a cluster
        name: host_firewall
        namespace: ''
      - description: Install packages from the repositories of a host
        name: host_packages
        namespace: ''
      - description: Change the mode of kube\-proxy, one node at a time
        name: kube_proxy_mode
        namespace: ''
      - description: Turn kubespray's etcd service on this control plane into a stacked
          member
        name: kubespray_etcd
        namespace: ''
      - description: Take over a node of kubespray, or prepare a new one for such
          a cluster
        name: kubespray_node
        namespace: ''
      - description: Bring the newest snapshot of a cluster to the controller
        name: latest_snapshot
        namespace: ''
      - description: Run a proxy to the API servers on this node
        name: local_proxy
        namespace: ''
      - description: Let the kubeconfigs and the kubelet of this node use another
          control plane endpoint
        name: node_endpoint
        namespace: ''
      - description: Apply the parts of the security profile that are outside of Kubernetes
        name: node_security
        namespace: ''
      - description: List or download everything that an inventory needs from the
          internet
        name: offline_bundle
        namespace: ''
      - description: Do a step that all playbooks of this collection have in common
        name: operation
        namespace: ''
      - description: Try whether nodes can run a pod
        name: pod_probe
        namespace: ''
      - description: Change a control plane of Kubernetes 1.20 to DaemonSets, or back
          to static pods
        name: self_hosting
        namespace: ''
      - description: Encrypt the key of etcd's CA for snapshots
        name: snapshot_etcd_key
        namespace: ''
      - description: Collect logs and configurations for a support case
        name: support_bundle
        namespace: ''
      - description: Carry the settings of a cluster through an upgrade
        name: upgrade_settings
        namespace: ''
    objects:
      role:
        - description: Download all that the inventory needs into the folder cluster\_bundle
          name: bundle
          namespace: null
        - description: Show encryption at rest, rotate its key, or turn it off
          name: encryption
          namespace: null
        - description: Report whether a cluster works
          name: health
          namespace: null
        - description: Run a proxy to the API servers on a node
          name: local_proxy
          namespace: null
    plugins:
      lookup:
        - description: Where the API of the cluster is reached
          name: endpoint
          namespace: null
        - description: The hosts on which a playbook of this collection makes its
            plan
          name: operation
          namespace: null
        - description: The value of a role's variable that had another name
          name: renamed
          namespace: null
    release_date: '2026-12-31'
  1.2.0:
    changes:
      breaking_changes:
        - A host keeps only three snapshots of upgrades, and ``reset.yml`` deletes
          all of them. Copy those that you need to another place.
        - A setting of Kubernetes that this release has applied leaves the cluster
          when a later run of ``site.yml`` lacks it. So keep lasting settings in the
          inventory, and do not pass them with ``-e``.
        - A variable that guards a run, but would have no effect, now stops the run.
          Examples are ``cluster_approved_plan`` with the value ``null`` or with a
          misspelt name, and ``upgrade_max_nodes`` if it is set only for the group
          ``workers`` or hidden by an empty extra variable. Correct the variable that
          the error names.
        - If the inventory has ``snapshot_public_key`` or ``cluster_backup``, the
          rollback of an upgrade needs ``recover_private_key``. Keep the private key
          at hand.
        - Many messages and names of tasks have other words. The codes of messages
          stay, so let scripts search for the codes.
        - The digest of a plan covers more steps than in release 1.1. If you have
          approved a plan and not yet run it, approve it again.
        - 'The health report has more checks, such as ``ProbeRepeated``, so a cluster
          that passed can get new warnings. Check scheduled jobs that have ``health_fail_on:
          warn``. To accept a warning, add its code to ``health_waivers``.'
        - The playbooks refuse Mitogen (``UnsupportedStrategy``). With Mitogen, a
          run lost its lease, and tasks ran in the network of a probe pod. Set ``ANSIBLE_STRATEGY=linear``.
        - With Kubernetes 1.34.0 and 1.34.1, restores and rehearsals need the image
          ``etcd:3.6.5-0``. Add this image to your own registry, or run ``bundle.yml``
          again.
        - '``preflight_more_packages`` in an inventory now takes effect in ``site.yml``.
          If you set it and use an offline bundle, run ``bundle.yml`` again.'
      bugfixes:
        - Fetching the snapshot ``latest`` from S3 no longer needs ``os.memfd_create``,
          which macOS and conda's Python lack.
        - From ansible-core 2.19 on, the collection does not import ``ansible.utils.unsafe_proxy``,
          which Ansible plans to remove.
        - If a run rolls back the changed manifest of a static pod, its error says
          whether the etcd member or the API server came back.
        - If a static pod ends with a panic after a change, the error quotes the panic
          instead of the last line of its stack trace.
        - Requests to S3 are repeated after the HTTP statuses 429, 500, 502, 503 and
          504.
        - Restores and rehearsals no longer fail with Kubernetes 1.34.0 and 1.34.1,
          whose image of etcd has no ``etcdutl``.
        - The advice for an unknown key or variable no longer leads you to drop the
          setting. It also says if the right name has another unit or meaning.
        - The digest of a plan changes with a variable of ``reboot.yml``, ``upgrade.yml``
          or ``recover.yml`` that only some hosts have, such as ``reboot_timeout_seconds``
          for the workers.
        - The health report and the playbooks no longer warn of a critical pod that
          is only starting.
        - The plan refuses a hook file of more than 8 MiB before it reads the file.
        - The plan refuses hooks with wrong keywords or missing imports, schedules
          that systemd refuses, and addresses for MetalLB that overlap. These mistakes
          used to fail late in the run.
        - '``operation_result.steps`` and the digest of a plan include the timer for
          backups, the pod network, uncordons, repeated hooks and other steps that
          were missing.'
        - drain_plan - the plans of reboots, upgrades and removals no longer compare
          each pod with each node. With 1,000 nodes, that took minutes if most nodes
          were full, or if the pods selected a node pool.
        - etcd_restore - a restore that follows an unfinished one no longer fails
          with "Directory not empty" if it takes less than a second.
        - export.yml - the report no longer calls Debian's idle ``haproxy.service``
          unmanaged on nodes with a node-local load balancer.
        - health.yml - during a CA rotation, the report no longer calls the rotation's
          own signing file a change by hand.
        - health.yml - findings such as ``RestartChanges`` and ``RebootDue`` no longer
          advise a restart that would do harm. They name what to correct first.
        - health.yml - if a node is not Ready because its pod network does not run,
          the report names the pods of that network.
        - health.yml - if the control plane endpoint is down, ``StaleEndpoint`` no
          longer advises only to change the ConfigMap of kube-proxy.
        - health.yml - the report warns of nodes that a change of kube-proxy's mode
          has not reached (``ProxyMode``).
        - reboot.yml, upgrade.yml - the run no longer takes down the only host that
          can serve the control plane endpoint. The plan stops with the code ``NoStandby``,
          which ``cluster_kubeadm_ignore_preflight_errors`` can ignore.
        - reboot.yml, upgrade.yml, recover.yml - the time of their plans no longer
          grows with the square of the hosts, because each host no longer validates
          the list of all hosts.
        - recover.yml - a restore rebuilds the bridge of a node that got another pod
          range after the snapshot. Such a node started no pod.
        - recover.yml - after a restore with Calico, a pod that had restarted since
          the snapshot used an address that Calico considered free. The run now restarts
          such pods one at a time, and ``health.yml`` names them (``StalePodAddress``).
        - recover.yml - with an external cloud provider, a rebuilt node could lack
          its addresses for minutes after a restore.
        - remove_node.yml - in a cluster of two nodes, the run no longer waits for
          a second pod of Cilium's operator.
        - reset.yml, remove_node.yml - the addresses that kube-vip announces for Services
          no longer stay on the interface of a host.
        - reset.yml, remove_node.yml - the run keeps CNI configurations that belong
          to other programs, and that Cilium has renamed.
        - reset.yml, remove_node.yml - the run removes Cilium's BPF programs, with
          which the next cluster on the host had no DNS. It also removes the mounts
          and IP sets of Calico and Cilium. The plan of ``site.yml`` warns of such
          programs on a new host (``FormerNetwork``).
        - site.yml - a build that continues after a failure of the pod network spreads
          the pods of cluster DNS over the nodes.
        - site.yml - a build with kube-vip and a chart could fail with ``kubernetes
          cluster unreachable``. Helm now uses the API server of its own host.
        - site.yml - if kubeadm or the kubelet of a node prints no version, as on
          an overloaded host, the plan no longer advises an upgrade.
        - site.yml - the plan's advice for Calico with kube-proxy's mode ``nftables``
          fits the release of Calico, and also appears for new clusters. With Calico
          3.32, a change of kube-proxy's mode waits for calico-node before it tests
          a node.
        - site.yml - with Kubernetes 1.30 or older, the plan for a new control plane
          crashed if the cluster had ``extraArgs``.
        - site.yml and recover.yml - a run no longer restarts a kubelet with a ``cgroupDriver``
          that somebody has changed only in its file. It sets the cluster's driver
          again.
      minor_changes:
        - A run that cannot renew its lease warns with ``LeaseExpired``, because another
          run would not wait for it.
        - Backups warn with ``BackupVersions`` if a bucket with versioning keeps the
          deleted snapshots.
        - Each plan prints its steps above its digest. They are the same as in ``operation_result.steps``.
        - Errors of apt and dnf have a code and a remedy, and name the file of a broken
          package source. The module ``host_packages`` has the option ``failure``
          for such errors.
        - If ``snapshot_public_key`` is a private key, the error says so, and names
          the command that prints the public one.
        - If a wait, a drain or a chart fails, the error names the pods that the run
          waited for, with their events and last log lines (``AwaitedPod``). The waits
          for Ready nodes and for a chart end early if their pods can never start.
        - Runs no longer change the garbage collection of Ansible or patch Python's
          zipimport on hosts, and upgrades no longer annotate mirror pods to hurry
          the kubelet. These shortcuts relied on the internals of other programs.
          Runs and upgrades take somewhat longer without them.
        - The collection has alert rules for Prometheus. ``docs/operations/monitoring.md``
          describes them.
        - The example inventories ``home.yml``, ``company.yml`` and ``research.yml``
          in ``inventories/sites`` each describe a whole site.
        - The manual has a short page for each task, and the details are in ``docs/reference``.
          ``docs/tested.md`` shows which versions, systems, networks and endpoints
          are tested.
        - The plan warns if ``cluster_oidc.username_prefix`` is ``-``. For no prefix,
          use an empty string.
        - The plan warns if ``preflight_sysctls`` drops IP forwarding.
        - The plan warns if a variable of a role or playbook is set for a group that
          does not read it.
        - 'The plan warns of repeated keys in the ``values_files`` of charts and in
          patches. It also warns of a list that replaces the flags of a preset, and
          of a preset with ``state: absent`` that lacks its namespace.'
        - The summary of ``recover.yml`` says that the saved state has all Secrets
          and is not encrypted.
        - With kube-vip, a control plane gives the virtual IP to a healthy control
          plane before a planned restart or its removal. Clients of the API no longer
          have to wait until kube-vip's Lease expires.
        - container_runtime - the role warns with ``IgnoredLogin`` if containerd does
          not read the login for a registry.
        - etcd's leader gives its role to another member before its restart, the reboot
          of its host, or its removal. Writes do not have to wait for an election.
        - export.yml - the report names the releases of Helm that runs have installed,
          because the exported inventory lacks them.
        - health.yml - the report finds a node whose bridge has a former pod range
          (``StalePodRange``), as after ``kubectl delete node``. With the network
          ``bridge``, ``recover.yml`` repairs it.
        - health.yml - the report finds static pods that have not read their renewed
          credentials. It also finds an unsupported or damaged kubelet on the disk,
          and flags with which the kubelet would not start again.
        - health.yml - the report has the warning ``ProbeRepeated`` for each host
          on which a probe or a read has succeeded only after a failure.
        - health.yml - the report names a file of HAProxy or keepalived that has changed
          since the service read it (``RestartChanges``).
        - health.yml - the report names a host that still has the virtual IP although
          another host has taken it over.
        - health.yml - the report names faults of the pod network as causes, and lists
          their effects under them. These faults are a closed tunnel port, a wrong
          node address, a refused token, a missing file and a full address pool.
        - health.yml - the report warns if a host lacks the image that a restore needs.
          It also warns if the last backup has a damaged key or certificate, or if
          the controller cannot find that backup in the bucket.
        - health.yml - with the network ``bridge``, the report names pods whose address
          has no lease (``StalePodAddress``), and ``recover.yml`` restarts them. A
          node also gives its bridge a lost address back.
        - plan.yml, site.yml - the plan warns of hooks that an upgrade or a reboot
          would refuse.
        - pod_probe - the return value ``repeated`` has the requests that have succeeded
          only after a failure.
        - preflight - the role loads the kernel module ``nf_conntrack``. It also raises
          the limits of inotify, unless the host sets its own.
        - reboot.yml - the plan refuses to reboot a host whose kubelet would not start
          again.
        - site.yml - ``cluster_calico_mode`` chooses VXLAN, IP-in-IP or plain BGP
          for Calico, with the matching firewall ports. A running cluster keeps its
          mode.
        - site.yml - ``cluster_certificate_renewal`` installs a timer with which the
          control planes renew their certificates.
        - site.yml - ``cluster_coredns`` sets the forwarders, further zones, replicas
          and resources of CoreDNS.
        - site.yml - ``cluster_dns_cache`` installs NodeLocal DNSCache. A reset removes
          its interface and its rules.
        - site.yml - ``cluster_manifests`` applies Kubernetes manifests after the
          charts. They can be files, folders, URLs, or objects in the inventory.
        - site.yml - ``cluster_sysctls``, ``cluster_kernel_modules``, ``cluster_host_packages``
          and ``cluster_host_services`` add kernel settings, kernel modules, packages
          and services to nodes. They can differ by host or group.
        - site.yml - a build writes the administrator's kubeconfig as soon as the
          API answers, so ``kubectl`` works after a failed build. A restore does the
          same if the file is missing.
        - 'site.yml - a chart or a manifest with ``early: true`` comes before all
          other charts, as a cloud controller manager needs.'
        - 'site.yml - a chart or a manifest with ``once: true`` is installed, and
          then left to a tool such as Argo CD or Flux.'
        - site.yml - a new or removed worker no longer makes the run prepare and probe
          all other hosts again. A new control plane leaves the workers alone, too.
          Hosts with ``cluster_hosts_entries`` still get the new addresses.
        - site.yml - if you remove a flag, a volume, a patch, or a field of the kubelet
          or of kube-proxy from the inventory, the run removes it from the cluster.
          Settings that earlier releases or other tools have applied stay, unless
          ``cluster_removed_settings`` lists them.
        - site.yml - the build warns at once if an etcd host cannot pull etcd's image.
        - site.yml - the plan warns with ``EtcdQuorum`` if an unhealthy member will
          stop a change of etcd's settings, and names that member.
        - site.yml - the plan warns with ``EtcdVersion`` if the ``imageTag`` of etcd
          hosts skips a minor version, goes back to an older one, or lacks a necessary
          patch release.
        - site.yml - the pod network ``calico`` supports dual stack.
        - site.yml - with ``cluster_expose_metrics``, other hosts can read the metrics
          of etcd, the scheduler, the controller manager and kube-proxy.
        - site.yml, upgrade.yml - from Kubernetes 1.38 on, hosts without containerd
          2 get containerd 2.3.4 from upstream's archive. The plan warns of a release
          of containerd that is out of support (``RuntimeEndOfLife``).
        - snapshot.yml - the run warns if the host of an etcd member lacks the space
          or the image that a restore needs.
        - upgrade.yml - the next ``site.yml`` does not prepare and probe the upgraded
          hosts again. The module ``host_prepared`` has the option ``upgraded`` for
          this.
        - upgrade.yml - the plan warns with ``EtcdVersion`` if the cluster pins a
          stacked etcd that is too old for the new kubeadm.
        - upgrade.yml - with ``upgrade_network``, the run upgrades Calico, Cilium
          and kube-vip, one node at a time. It checks the traffic of pods after each
          node.
        - virtual_ip - a changed ``virtual_ip_image`` goes to one host at a time.
          If kube-vip does not run with it, the run restores the former image.
        - virtual_ip - kube-vip has a Lease of seven seconds instead of ten. A running
          cluster gets the shorter Lease with its next upgrade.
      release_summary: This release looks after Calico, Cilium and kube-vip in upgrades,
        restarts, resets and the health report. It adds manifests, settings of CoreDNS,
        a DNS cache, metrics with alert rules, and a timer that renews certificates.
        Settings that leave the inventory now leave the cluster. All names, clusters
        and snapshots of earlier releases keep working. Read the notes for upgrading
        before the first run.
      security_fixes:
        - reset.yml - the run deletes the snapshots of upgrades, which have all Secrets.
          ``reset_keep_snapshots`` keeps them.
        - upgrade.yml - the snapshot for a rollback, which has all Secrets, is encrypted
          if the inventory has ``snapshot_public_key`` or ``cluster_backup``. A host
          keeps three such snapshots, and the plan names those that the run deletes.
    fragments:
      - awaited-pods.yml
      - certificate-timer.yml
      - cloud-restore.yml
      - containerd.yml
      - dns.yml
      - etcd-image-tag.yml
      - export-releases.yml
      - flat-cost.yml
      - handover.yml
      - health-proxy-mode.yml
      - helm-endpoint.yml
      - host-additions.yml
      - inputs.yml
      - join-with-flags.yml
      - kept-data-name.yml
      - large-clusters.yml
      - late-failures.yml
      - manifests.yml
      - manual.yml
      - messages.yml
      - monitoring.yml
      - next-start.yml
      - no-version.yml
      - plain-speed.yml
      - pod-addresses.yml
      - pod-networks.yml
      - pod-range.yml
      - probe-repeated.yml
      - quorum-in-plan.yml
      - removed-settings.yml
      - reset-service-addresses.yml
      - stale-node.yml
      - stale.yml
      - summary.yml
      - upgrade-network.yml
      - upgrade-snapshots.yml
    modules:
      - description: Install or remove the timer that renews the certificates of this
          control plane
        name: certificate_timer
        namespace: ''
      - description: Apply and remove the entries of cluster\_manifests
        name: cluster_manifests
        namespace: ''
      - description: Set the forwarders, zones, replicas and resources of CoreDNS
        name: coredns_settings
        namespace: ''
      - description: Move the virtual IP of kube\-vip away from this control plane
        name: kube_vip_handover
        namespace: ''
      - description: Give kube\-vip another image, or the default Lease
        name: kube_vip_upgrade
        namespace: ''
      - description: Replace the pod of the pod network on one node
        name: network_agent
        namespace: ''
      - description: Restart the pods of this node whose address is not reserved
        name: pod_addresses
        namespace: ''
      - description: Replace a bridge that has a former pod range of this node
        name: pod_bridge
        namespace: ''
    release_date: '2027-01-05'
