---
minor_changes:
  - reboot - ``reboot_security_update`` installs only the updates for security.
breaking_changes:
  - reboot - with ``reboot_update``, a host is drained and rebooted only if one of its updates needs it. To reboot all hosts, set ``reboot_force``.
  - >-
    reboot - includes the load balancers. It refuses one that does not answer, or from which no other one takes over. To accept
    that interruption, add ``NoRedundancy`` to ``cluster_kubeadm_ignore_preflight_errors``. To leave load balancers out, set
    ``reboot_include_load_balancers`` to ``false``.
  - >-
    reboot - ``reboot_update`` also updates containerd, within its major version, and runc. To keep them, hold their packages.
  - >-
    upgrade, reboot, remove_node - refuse a node with running pods that have no controller. Approve the plan with
    ``cluster_approved_plan``, or add ``UnmanagedPods`` to ``cluster_kubeadm_ignore_preflight_errors``.
  - node_drain - refuses such pods, too. Name them in ``delete_pods``, or set ``force``.
  - >-
    site - a host without containerd gets containerd 2.3.7 from upstream's archive, and bundles contain it. Let hosts reach its
    server, or set ``cluster_containerd_url``. For the package alone, set ``cluster_container_runtime_version`` to ``distribution``.
  - >-
    site - SELinux becomes permissive only on new hosts, which the plan names. To change other hosts, set ``cluster_selinux`` to
    ``permissive``.
bugfixes:
  - container_runtime - containerd keeps its data folder and its snapshotter, and the mirrors that it had before the first run.
  - upgrade, reboot - a node stays cordoned after a failure, until it has passed its probe pod.
  - upgrade, reboot - the plan refuses an endpoint at which no API server answers.
  - reboot - the holder of the virtual IP of keepalived hands it over before its updates and its reboot.
