---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/etcd.py.
argument_specs:
  main:
    short_description: Run an etcd member on a host that is not a node of the cluster
    description:
      - Configures the kubelet to run static pods without a cluster, creates the member's certificates, and starts
        the member. New members start a new cluster together, or join the existing one. Waits until all members
        of the run are healthy.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      etcd_authority:
        description: The inventory name of the host that has the key of etcd's CA. If this host is in the play,
          it creates missing files.
        type: str
        default: ''
      etcd_hosts:
        description: C(node_name) and C(address) of the authority and of each host that needs certificates, by inventory
          name. The certificates have these names and addresses. The role ignores other fields.
        type: dict
        default: {}
      etcd_version:
        description:
          - The Kubernetes version of the cluster, such as V(1.36.2).
          - Defaults to C(cluster_kubernetes_version).
        type: str
      etcd_node_name:
        description:
          - The name of this host's node and etcd member.
          - Defaults to the value in O(etcd_hosts).
        type: str
      etcd_address:
        description:
          - The address where this host's etcd listens.
          - Defaults to the value in O(etcd_hosts).
        type: str
      etcd_profiles:
        description: The certificates to create, with the names of kubeadm's phases. A control plane only needs
          V(apiserver-etcd-client).
        type: list
        elements: str
        choices:
          - etcd-server
          - etcd-peer
          - etcd-healthcheck-client
          - apiserver-etcd-client
        default:
          - etcd-server
          - etcd-peer
          - etcd-healthcheck-client
          - apiserver-etcd-client
      etcd_renew_days:
        description: Also renew certificates that expire within this many days.
        type: int
        default: 0
        version_added: 1.0.0
      etcd_package_manager:
        description: The name of the Ansible module that installs packages on this host.
        type: str
        default: auto
      etcd_packages:
        description: Packages that the role needs to create keys. Leave it empty if another role installs them.
        type: list
        elements: str
        default:
          - python3-cryptography
      etcd_initial_cluster:
        description: All members of a new cluster, in the format of etcd's C(--initial-cluster). Set it only if
          there is no cluster yet.
        type: str
        default: ''
      etcd_endpoints:
        description: Client URLs of the members of an existing cluster.
        type: list
        elements: str
        default: []
      etcd_timeout_seconds:
        description: How long to wait for one step, such as the restart of a member.
        type: int
        default: 300
        version_added: 1.0.0
      etcd_data_dir:
        description:
          - The folder of the member's data.
          - Defaults to C(cluster_etcd_data_dir), or C(/var/lib/etcd).
        type: path
      etcd_client_port:
        description:
          - The port for clients.
          - Defaults to C(cluster_etcd_client_port), or 2379.
        type: int
      etcd_peer_port:
        description:
          - The port for other members.
          - Defaults to C(cluster_etcd_peer_port), or 2380.
        type: int
      etcd_extra_args:
        description:
          - More flags of etcd, without their dashes.
          - Defaults to C(cluster_etcd_extra_args), or none.
        type: dict
      etcd_heartbeat_milliseconds:
        description:
          - The interval of the leader's heartbeats.
          - Defaults to C(cluster_etcd_heartbeat_milliseconds), or 100.
        type: int
      etcd_election_milliseconds:
        description:
          - How long a member waits for a heartbeat before it starts an election.
          - Defaults to C(cluster_etcd_election_milliseconds), or 1000.
        type: int
      etcd_local:
        description:
          - More fields of C(etcd.local), such as C(imageTag), in the format of C(kubeadm.k8s.io/v1beta4).
          - Defaults to C(cluster_etcd_local), or none.
        type: dict
      etcd_cluster:
        description:
          - A ClusterConfiguration. The role only uses its settings for etcd.
          - Defaults to C(cluster_name), C(cluster_image_repository), and the options above under C(etcd.local).
        type: dict
      etcd_container_runtime:
        description:
          - The container runtime.
          - Defaults to C(cluster_container_runtime), or V(containerd).
        type: str
      etcd_cri_socket:
        description:
          - Its socket.
          - Defaults to C(cluster_cri_socket), or the runtime's default.
        type: str
      etcd_kubelet_path:
        description:
          - The path of the kubelet.
          - Defaults to its path with C(cluster_install_method).
        type: str
      etcd_kubelet:
        description:
          - A KubeletConfiguration. The role overrides the settings with which the kubelet runs without a cluster,
            and without connections from other hosts.
          - Defaults to C(cluster_kubelet_configuration) and C(cluster_cgroup_driver).
        type: dict
  certificates:
    short_description: Create keys and certificates for etcd on this host
    description:
      - Each host creates its private keys, which do not leave it. The authority signs the certificates.
      - The authority creates etcd's CA and its own certificates with kubeadm, or uses an existing CA.
      - Installs the distribution's package C(python3-cryptography).
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      etcd_authority:
        description: The inventory name of the host that has the key of etcd's CA. If this host is in the play,
          it creates missing files.
        type: str
        default: ''
      etcd_hosts:
        description: C(node_name) and C(address) of the authority and of each host that needs certificates, by inventory
          name. The certificates have these names and addresses. The role ignores other fields.
        type: dict
        default: {}
      etcd_version:
        description:
          - The Kubernetes version of the cluster, such as V(1.36.2).
          - Defaults to C(cluster_kubernetes_version).
        type: str
      etcd_node_name:
        description:
          - The name of this host's node and etcd member.
          - Defaults to the value in O(etcd_hosts).
        type: str
      etcd_address:
        description:
          - The address where this host's etcd listens.
          - Defaults to the value in O(etcd_hosts).
        type: str
      etcd_profiles:
        description: The certificates to create, with the names of kubeadm's phases. A control plane only needs
          V(apiserver-etcd-client).
        type: list
        elements: str
        choices:
          - etcd-server
          - etcd-peer
          - etcd-healthcheck-client
          - apiserver-etcd-client
        default:
          - etcd-server
          - etcd-peer
          - etcd-healthcheck-client
          - apiserver-etcd-client
      etcd_renew_days:
        description: Also renew certificates that expire within this many days.
        type: int
        default: 0
        version_added: 1.0.0
      etcd_package_manager:
        description: The name of the Ansible module that installs packages on this host.
        type: str
        default: auto
      etcd_packages:
        description: Packages that the role needs to create keys. Leave it empty if another role installs them.
        type: list
        elements: str
        default:
          - python3-cryptography
