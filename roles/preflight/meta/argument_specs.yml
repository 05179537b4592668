---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/preflight.py.
argument_specs:
  main:
    short_description: Prepare a host for Kubernetes
    description:
      - Installs packages, disables swap, loads kernel modules, and sets kernel parameters. Selects the iptables
        variant, and makes SELinux permissive. The settings persist after a reboot. On request, the role adds the
        cluster's hosts to C(/etc/hosts).
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      preflight_package_manager:
        description: Name of the Ansible module that installs packages, such as V(apt). V(auto) detects it, which
          takes longer.
        type: str
        default: auto
      preflight_packages:
        description:
          - Packages to install. If C(preflight_package_manager) is V(dnf), V(dnf5) or V(yum), the defaults have
            the names of the Red Hat family. Otherwise, they have those of Debian.
          - Defaults to iptables and kmod. Up to Kubernetes 1.32 (C(cluster_kubernetes_version)) also ethtool and
            iproute2, and up to 1.31 also conntrack, ebtables and socat.
        type: list
        elements: str
      preflight_more_packages:
        description: More packages, which are installed at the same time. Other roles can then skip this.
        type: list
        elements: str
        default: []
      preflight_swap:
        description:
          - Whether to keep swap. Otherwise, the role disables it, also in C(/etc/fstab) and systemd. The kubelet
            only starts with swap if its configuration allows it.
          - Defaults to V(true) if C(failSwapOn) is false in C(cluster_kubelet_configuration) or C(cluster_node_kubelet_configuration),
            and otherwise V(false).
        type: bool
      preflight_kernel_modules:
        description: Kernel modules by name, each with a path or a file system that exists if its feature is available.
          Then the role does not load the module.
        type: dict
        default:
          br_netfilter: /proc/sys/net/bridge
          overlay: overlay
      preflight_sysctls:
        description:
          - Kernel parameters by name. Your value replaces all defaults. To add to them, set C(cluster_sysctls)
            instead.
          - Defaults to IP forwarding, and iptables for bridged packets. With IPv6 in C(cluster_pod_subnet), also
            IPv6 forwarding.
        type: dict
      preflight_iptables:
        description:
          - The variant of iptables, ip6tables, arptables and ebtables. V(keep) does not change it.
          - Defaults to C(cluster_iptables), or else V(keep). If C(cluster_kubernetes_version) is before 1.22, to
            V(legacy).
        type: str
        choices:
          - legacy
          - nft
          - keep
      preflight_selinux:
        description:
          - The new mode of an enforcing SELinux. V(keep) does not change it.
          - Defaults to C(cluster_selinux), or else V(permissive). C(site.yml) then changes only new hosts.
        type: str
        choices:
          - permissive
          - keep
      preflight_hosts_entries:
        description:
          - Whether to add O(preflight_hosts) to C(/etc/hosts).
          - Defaults to C(cluster_hosts_entries), or else V(false).
        type: bool
      preflight_hosts:
        description: Addresses of the cluster's hosts, by name.
        type: dict
        default: {}
      preflight_hosts_complete:
        description: Whether O(preflight_hosts) has all hosts. Otherwise, earlier entries of the role stay.
        type: bool
        default: true
