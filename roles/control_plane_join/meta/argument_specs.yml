---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/control_plane_join.py.
argument_specs:
  main:
    short_description: Join this host as a control plane
    description:
      - Runs C(kubeadm join), unless this host is already a control plane of the cluster. kubeadm reads its configuration
        from memory. After an interrupted join, the role resets the host, removes its etcd member, and joins again.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      control_plane_join_credentials:
        description: The registered result of M(kubeadm.ha.join_credentials) with C(control_plane=true).
        type: dict
        required: true
        no_log: true
      control_plane_join_version:
        description:
          - The Kubernetes version of the cluster, such as V(1.36.2).
          - Defaults to C(cluster_kubernetes_version).
        type: str
      control_plane_join_endpoint:
        description:
          - The control plane endpoint, C(host:port).
          - Defaults to C(cluster_control_plane_endpoint).
        type: str
      control_plane_join_node_name:
        description:
          - The name of the node. You cannot rename an existing node.
          - Defaults to the host's name in the inventory, in lower case.
        type: str
      control_plane_join_address:
        description:
          - The address that the API server advertises. The role also uses it to find the etcd member of an interrupted
            join.
          - Defaults to C(cluster_node_address), which has no default.
        type: str
      control_plane_join_node_ip:
        description:
          - The kubelet's C(--node-ip), with which it registers the node. One address, or one of IPv4 and one of
            IPv6 with a comma between them. A C(node-ip) or a C(cloud-provider) in C(cluster_join_configuration)
            replaces it.
          - Defaults to O(control_plane_join_address).
        type: str
        version_added: 1.0.0
      control_plane_join_resolv_conf:
        description: The kubelet's C(--resolv-conf), for a host on which the file in the cluster's configuration
          does not exist.
        type: str
        default: ''
        version_added: 1.0.0
      control_plane_join_cri_socket:
        description:
          - The container runtime's socket, for the default of O(control_plane_join_node).
          - Defaults to C(cluster_cri_socket), or the socket of C(cluster_container_runtime).
        type: str
      control_plane_join_node:
        description:
          - More fields of the JoinConfiguration (C(kubeadm.k8s.io/v1beta4)). The role sets C(discovery) and C(controlPlane)
            itself.
          - Defaults to the runtime's socket and C(cluster_join_configuration).
        type: dict
      control_plane_join_exporter:
        description: The inventory name of the control plane to copy from. The entry points C(certificates) and
          C(files) need it.
        type: str
        default: ''
      control_plane_join_ca_hash:
        description: The public key hash of the cluster's CA. The role rejects certificates of another CA. If it
          is empty, the role uses the hash from O(control_plane_join_exporter).
        type: str
        default: ''
      control_plane_join_next_ca:
        description: For the entry point C(certificates). Copy only the next CA of M(kubeadm.ha.cluster_ca).
        type: bool
        default: false
        version_added: 1.0.0
      control_plane_join_package_manager:
        description: The name of the Ansible module that installs packages on this host.
        type: str
        default: auto
      control_plane_join_etcd_client:
        description:
          - With external etcd, the paths of its CA, the API server's client certificate and its key.
          - Defaults to the paths in O(control_plane_join_external_etcd).
        type: list
        elements: path
      control_plane_join_external_etcd:
        description: The field C(etcd.external) of the ClusterConfiguration, if etcd runs on separate hosts.
        type: dict
        default: {}
      control_plane_join_ignore_preflight_errors:
        description:
          - Names of kubeadm's preflight checks whose errors it ignores.
          - Defaults to C(cluster_kubeadm_ignore_preflight_errors), or none.
        type: list
        elements: str
      control_plane_join_patches:
        description:
          - Patches for the files that kubeadm generates on this host, by their file names.
          - Defaults to C(cluster_patches), or none.
        type: dict
  certificates:
    short_description: Copy the shared certificates of control planes to this host, encrypted
    description:
      - Copies the three CAs and the key pair of service accounts from another control plane. They are encrypted
        for this host, so the machine that runs Ansible cannot read them.
      - Installs the distribution's package C(python3-cryptography) on both hosts. Use this entry point before the
        main one if the credentials have no certificate key.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      control_plane_join_exporter:
        description: The inventory name of the control plane to copy from. The entry points C(certificates) and
          C(files) need it.
        type: str
        default: ''
      control_plane_join_ca_hash:
        description: The public key hash of the cluster's CA. The role rejects certificates of another CA. If it
          is empty, the role uses the hash from O(control_plane_join_exporter).
        type: str
        default: ''
      control_plane_join_next_ca:
        description: For the entry point C(certificates). Copy only the next CA of M(kubeadm.ha.cluster_ca).
        type: bool
        default: false
        version_added: 1.0.0
      control_plane_join_package_manager:
        description: The name of the Ansible module that installs packages on this host.
        type: str
        default: auto
      control_plane_join_etcd_client:
        description:
          - With external etcd, the paths of its CA, the API server's client certificate and its key.
          - Defaults to the paths in O(control_plane_join_external_etcd).
        type: list
        elements: path
      control_plane_join_external_etcd:
        description: The field C(etcd.external) of the ClusterConfiguration, if etcd runs on separate hosts.
        type: dict
        default: {}
  files:
    short_description: Copy the files that the pods of another control plane read to this host, encrypted
    description:
      - Copies the files that flags and volumes name, besides those of kubeadm. Use this entry point before the
        main one.
      - If this host lacks some, it installs the distribution's package C(python3-cryptography) on both hosts.
    version_added: 1.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      control_plane_join_exporter:
        description: The inventory name of the control plane to copy from. The entry points C(certificates) and
          C(files) need it.
        type: str
        default: ''
      control_plane_join_package_manager:
        description: The name of the Ansible module that installs packages on this host.
        type: str
        default: auto
