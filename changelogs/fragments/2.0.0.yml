---
release_summary: >-
  Release 2.0 protects a cluster by default, refuses more of what loses data, and adds pools, the replacement of hosts, and the change of the pod network.
  Before you install it, read ``docs/migration.md``. It has each step, and the successor of each removed name.
major_changes:
  - >-
    A new cluster has encrypted Secrets, enforced network policies, local backups, a timer that renews certificates, and kubelets
    that reserve memory and stop their pods in order. A running cluster gets the timers from ``site.yml``, and the rest from ``upgrade.yml``.
  - replace - the new playbook replaces healthy hosts, by spare machines or with the hook ``cluster_hook_reinstall``.
  - change_network - the new playbook moves a running cluster to Calico or Cilium, or to Calico's VXLAN. A restore can take that back.
  - pools, pool_image - the new playbooks let the workers of an autoscaler join by themselves.
minor_changes:
  - >-
    An API server stops in order. It leaves HAProxy first, finishes its requests, and ends its watches. A running cluster with
    Kubernetes 1.27 or later gets the two flags for this from its next upgrade.
  - upgrade - from Kubernetes 1.32 on, the three pods of a control plane restart together, which is faster.
  - kubeadm rehearses an upgrade and each join on all hosts, before the first restart.
  - >-
    Plans refuse more of what would stop a run halfway, such as a full disk, an immutable file, a denied join, or a host whose
    boot would lose a mount. Each step stands once, in its order, and names its host.
  - >-
    ``cluster_result_file`` writes the result as JSON and Markdown. With ``cluster_fail_on_drift``, a plan with changes fails.
    The manual has workflows for GitLab and GitHub.
  - Each failed task has a code in ``operation_result.errors``, and modules return their errors in ``problems``.
  - The callback ``compact`` ends each run with a summary. It prints the times of phases only with ``KUBEADM_HA_PHASE_TIMES=true``.
  - JSON Schemas in the folder ``meta`` let editors complete and check an inventory.
  - health - a known cause gives one error, with its effects below it.
  - reboot - ``reboot_security_update`` installs only the updates for security.
  - remove_node - ``remove_node_name`` takes several names, and the last key of etcd's CA moves to a host that stays.
  - The timer for certificates also renews those of etcd hosts, and makes up for a missed run after a boot.
  - kubeadm_join has the option ``rehearse``. held_packages and verified_binaries have ``download_to``.
  - drain_plan - the time of the forecast grows linearly with the nodes. The option ``with_spare`` names nodes that will not return.
  - helm_release - with ``force``, it also uninstalls a pod network.
  - Plans no longer call Kubernetes 1.35 and 1.36 ``proven``, because upstream's programs of these versions are untested. Both stay accepted.
  - The manual has one page for each task, and a new one on giving access to colleagues. Update links to pages in ``docs/reference``.
breaking_changes:
  - HAProxy needs version 2.4, which all accepted systems have.
  - >-
    upgrade - from 20 workers on, the run takes several at once, as far as budgets, zones and free room allow.
    To take one at a time as before, set ``upgrade_batch=1``.
  - >-
    Secrets are encrypted by default. Add ``/etc/kubernetes/kubeadm.ha/encryption`` to your own backups of etcd, and copy it to a control
    plane that joins by hand. Or set ``cluster_encryption: none``.
  - >-
    With ``bridge`` and ``flannel``, NetworkPolicy objects begin to apply. If you have some, set ``cluster_network_policy`` to ``true`` or
    ``false`` before the upgrade. With ``bridge``, the first DNS lookup of a new pod can take five seconds.
  - >-
    After the next upgrade, nodes have less allocatable memory, and a shutdown ends their pods. To prevent this, set
    ``systemReserved: {memory: "0", pid: "0"}`` and ``shutdownGracePeriod: 0s`` in ``cluster_kubelet_configuration``.
  - >-
    A missing variable no longer turns off backups, the renewal of certificates, or a part of the security profile. Set ``cluster_backup: none``,
    ``cluster_certificate_renewal: none`` or ``cluster_security_profile: default``.
  - >-
    New hosts download containerd 2.3.7, Helm and kube-router, and control planes need ``python3-cryptography``. Add them to your mirrors, or
    run ``bundle.yml`` again.
  - Running nodes get changed ``kubeletExtraArgs`` and ``cluster_patches``, with a restart. Read the output of ``plan.yml`` first.
  - >-
    New snapshots need a public key from ``age-keygen``, and an unusable key stops an upgrade. Keep your private key in PEM for earlier snapshots.
  - With a public key in the inventory, the return to the state before a repair needs ``recover_private_key``.
  - >-
    ``cluster_backup.folder`` has to be on mounted storage. For the disk of the system, add ``local_disk: true``.
  - cluster_snapshot, etcd_snapshot - a ``dest`` that exists is refused. Choose another name, or set ``force``.
  - A playbook succeeds only if it has done what was asked, or has found nothing wrong. Let your scripts go on after a failed diagnosis.
  - recover - for a repair without a restore, leave out ``recover_snapshot`` and ``recover_confirm``.
  - The results of single playbooks have only their documented keys. Read the plan and its warnings from ``operation_result``.
  - health - fails if members of etcd have different data, or do not reach each other. Run it once before your scheduled jobs do.
  - upgrade - refuses to undo a change by hand in a static pod. Add the printed patch to ``cluster_patches``.
  - Drains refuse pods without a controller. Delete them, or approve the plan. For the module ``node_drain``, set ``delete_pods`` or ``force``.
  - >-
    Plans refuse an unsupported ``imageTag`` of etcd, a join without kubeadm's bindings, and the deletion of a Node object with a finalizer. To go on,
    add the code of the error to ``cluster_kubeadm_ignore_preflight_errors``.
  - reboot - includes the load balancers. To leave them out, set ``reboot_include_load_balancers`` to ``false``.
  - >-
    reboot - ``reboot_update`` also updates containerd and runc, and reboots a host only if an update needs it. Hold these packages, or set ``reboot_force``.
  - >-
    A reset deletes all copies of etcd on the hosts. Move those that you need, or set ``reset_keep_snapshots``. The option ``keep_snapshots`` of
    ``kubeadm_reset`` is now false by default.
  - >-
    The plan refuses a name that returns to ``cluster_users``, because the former user's certificate would get the new rights.
    Choose another name, or add ``reuse_name: true`` to the entry.
  - No run writes a key into a kubeconfig that Git tracks. Run ``git rm --cached`` for it.
  - With ``-i FOLDER``, a new kubeconfig is ``FOLDER/.kube/kubeconfig``. An existing ``FOLDER/kubeconfig`` stays in use.
  - >-
    Manifests are read as kubectl reads them, so put text such as ``n`` and ``089`` in quotes. Correct repeated keys, render ``*.j2`` files yourself, and
    divide a folder that exceeds the limits.
  - A word without ``=`` after ``-e`` is refused. Pass a value with spaces as JSON.
  - SELinux becomes permissive only on new hosts. For the others, set ``cluster_selinux`` to ``permissive``.
  - Modules prefer ``/usr/bin/python3``. To use another Python, set ``ansible_python_interpreter``.
removed_features:
  - >-
    The roles ``cluster_plan``, ``health``, ``reboot``, ``recover``, ``reset_plan`` and ``upgrade``, and the modules that were only their steps.
    Import the playbooks instead. All lookups, and the filters ``cri_socket`` and ``runtime_packages``, are internal now.
  - The old names of release 0.1, and their warning ``OldName``. Before you install 2.0, replace each name of which 1.2 warns.
  - The command ``make build``. Use ``make release``.
security_fixes:
  - Diffs and errors of charts show no values, and quoted logs of static pods and journals have no secrets.
  - Runs add the kubeconfigs, snapshots and support bundles that they write to ``.gitignore``.
  - Resets and removals leave no copy of etcd on a host. With a public key in the inventory, a repair encrypts its copies.
  - A new user or group in ``cluster_users`` is a step of the plan, and needs its approval.
bugfixes:
  - health, recover - a stopped API server no longer counts as an unfinished change of the encryption keys.
  - "upgrade - with ``cluster_install_method: existing``, a new etcd no longer starts the new kubelet before its API server."
  - upgrade - prints the command for a rollback only when its snapshot exists.
  - load_balancer - HAProxy no longer logs each check of keepalived, which was one line a second.
  - recover - if the inventory keeps the run from creating a lost ConfigMap, the error says so, and no longer advises the same command.
  - upgrade - the run no longer waits two minutes for the additional pod that CoreDNS has during its rollout.
  - >-
    Beside kube-proxy, Cilium's agent could not restart on a host whose default route is in another network.
    The correction arrives with the next change of its release.
  - The first member of etcd began a new cluster after a loss of its data. Run ``site.yml`` once, which protects it without a restart.
  - Snapshots could store the data of a member that differed from the others. ``recover.yml`` now replaces such a member.
  - A restart could cost etcd's quorum if the other members reached the leader, but not each other.
  - A backup could replace one of the same second. ``health.yml`` now also notices a backup that is gone or damaged.
  - >-
    recover - restores a snapshot that was taken while a bootstrap token was valid. A wrong confirmation no longer succeeds without a restore, and a
    repair changes no encryption keys unless its plan says so.
  - With an exported inventory, ``site.yml`` removed the proxy and passwords. Define the variables to which the export now refers.
  - Comments, flow style and JSON in the files on hosts no longer hide a flag. Changes by hand in static pods stay when settings change.
  - containerd keeps its data folder, its snapshotter, its mirrors and the arguments of its unit. Swap stays where the kubelet allows it.
  - A reset keeps the data of other programs in ``/var/lib/etcd``, and their network rules.
  - upgrade, reboot - a node stays cordoned after a failure, until it has passed its probe pod.
  - upgrade - refuses to replace the CoreDNS of kubespray without your consent.
  - reboot - the holder of keepalived's virtual IP hands it over first, and ``--check`` finds the same updates as the run.
  - site - stops before its next change of a control plane if it has lost its lease. Its plan counts differing manifests as drift.
  - Cilium 1.20.0 could loop without end. Run ``upgrade.yml -e upgrade_network=true`` to change its mode.
  - Upgrades of Calico and Cilium keep each node working, and plans refuse a Calico that ignores your policies or cannot run on a processor.
  - Downloads on the Red Hat family no longer fail with ``NOT_ENOUGH_DATA``, and requests to a starting API server are repeated.
  - rehearse_restore, open_snapshot - no longer succeed if they have no host.
