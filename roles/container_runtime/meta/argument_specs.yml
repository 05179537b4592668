---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/container_runtime.py.
argument_specs:
  main:
    short_description: Install and configure a container runtime
    description:
      - Installs containerd, CRI-O or Docker from packages, writes its configuration and C(/etc/crictl.yaml), and
        enables and starts the service. After a change, it restarts the service.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      container_runtime_name:
        description:
          - The runtime. V(docker) needs Kubernetes before 1.24.
          - Defaults to C(cluster_container_runtime), or V(containerd).
        type: str
        choices:
          - containerd
          - crio
          - docker
      container_runtime_version:
        description:
          - The release of containerd or CRI-O, such as V(2.3.7). For CRI-O, it can be a minor version. If it is
            empty, the host keeps the one that it has. The role downloads containerd from C(cluster_containerd_url),
            with the checksum in C(cluster_checksums) or on that server. It does not drain a node before it changes
            the release.
          - Defaults to C(cluster_container_runtime_version). C(site.yml) and C(upgrade.yml) set it from their plans.
        type: str
        version_added: 1.1.0
      container_runtime_kubernetes_version:
        description:
          - The Kubernetes version of the cluster.
          - Defaults to C(cluster_kubernetes_version).
        type: str
      container_runtime_package_manager:
        description: Name of the Ansible module that installs packages, such as V(apt). With V(auto), M(kubeadm.ha.host_packages)
          finds it out, which takes more time.
        type: str
        default: auto
      container_runtime_packages:
        description:
          - The packages of the runtime. If the list is empty, the role installs none.
          - Defaults to C(containerd), C(docker.io) or C(cri-o). For containerd on dnf, the default is C(containerd.io).
        type: list
        elements: str
      container_runtime_install_packages:
        description: Whether this role installs the packages. Set it to V(false) if an earlier role does so.
        type: bool
        default: true
      container_runtime_upstream:
        description: Whether dnf installs containerd from Docker's repository, if no other repository is set. The
          Red Hat family has no package of containerd.
        type: bool
        default: false
        version_added: 1.1.0
      container_runtime_repository:
        description:
          - URL of the signed package repository, with a slash at its end. For apt, it must be a flat repository.
            If it is empty, the role uses the host's repositories.
          - Defaults to C(cluster_containerd_repository) with containerd, and to C(cluster_crio_repository) with
            CRI-O. If the latter is not set, the default is upstream's repository for the Kubernetes version.
        type: str
      container_runtime_repository_key:
        description:
          - URL of the repository's public key. For apt, it can also be the key itself in ASCII armor.
          - Defaults to C(cluster_containerd_key) or C(cluster_crio_key), or C(Release.key) below the repository
            on apt, C(repodata/repomd.xml.key) on dnf.
        type: str
      container_runtime_cri_socket:
        description:
          - The runtime's socket. The role also writes it to the configuration of C(crictl).
          - Defaults to C(cluster_cri_socket), or the runtime's default.
        type: str
      container_runtime_cgroup_driver:
        description:
          - The cgroup driver of containers. The kubelet needs the same one. P(kubeadm.ha.control_plane_init#role)
            uses the same variable.
          - Defaults to C(cluster_cgroup_driver), or V(systemd).
        type: str
        choices:
          - systemd
          - cgroupfs
      container_runtime_sandbox_image:
        description:
          - The pause image.
          - Defaults to the image of kubeadm for C(cluster_kubernetes_version), from C(cluster_image_repository)
            if that is set.
        type: str
      container_runtime_registry_mirrors:
        description:
          - Mirrors by registry. See M(kubeadm.ha.container_runtime).
          - Defaults to C(cluster_registry_mirrors), or none.
        type: dict
      container_runtime_registry_credentials:
        description:
          - By registry or mirror, a mapping of C(username) and C(password).
          - Defaults to C(cluster_registry_credentials), or none.
        type: dict
        no_log: true
        version_added: 1.0.0
      container_runtime_environment:
        description:
          - Environment variables of the runtime's service.
          - Defaults to those for C(cluster_proxy). C(cluster_control_plane_endpoint), C(cluster_pod_subnet) and
            C(cluster_service_subnet) are exceptions.
        type: dict
        version_added: 1.0.0
      container_runtime_cri_settings:
        description:
          - More settings of containerd's CRI plugin, with their names in containerd 1 below C(plugins."io.containerd.grpc.v1.cri").
            The role converts them for containerd 2.
          - Defaults to C(cluster_containerd_cri_settings), or none.
        type: dict
      container_runtime_settings:
        description:
          - More settings in the runtime's own format. They override all others.
          - Defaults to C(cluster_containerd_settings), C(cluster_crio_settings) or C(cluster_docker_settings),
            or none.
        type: dict
      container_runtime_cni_bin_dir:
        description:
          - The folder of CNI plugins.
          - Defaults to C(cluster_cni_bin_dir), or V(/opt/cni/bin).
        type: path
  check:
    short_description: Check that a host can get another version of its container runtime
    description:
      - Downloads containerd into a folder of its own, and lets it read its new configuration. For CRI-O, asks the
        apt repository for the package. The running service and its files do not change.
    version_added: 1.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      container_runtime_name:
        description:
          - The runtime. V(docker) needs Kubernetes before 1.24.
          - Defaults to C(cluster_container_runtime), or V(containerd).
        type: str
        choices:
          - containerd
          - crio
          - docker
      container_runtime_version:
        description:
          - The release of containerd or CRI-O, such as V(2.3.7). For CRI-O, it can be a minor version. If it is
            empty, the host keeps the one that it has. The role downloads containerd from C(cluster_containerd_url),
            with the checksum in C(cluster_checksums) or on that server. It does not drain a node before it changes
            the release.
          - Defaults to C(cluster_container_runtime_version). C(site.yml) and C(upgrade.yml) set it from their plans.
        type: str
        version_added: 1.1.0
      container_runtime_kubernetes_version:
        description:
          - The Kubernetes version of the cluster.
          - Defaults to C(cluster_kubernetes_version).
        type: str
      container_runtime_package_manager:
        description: Name of the Ansible module that installs packages, such as V(apt). With V(auto), M(kubeadm.ha.host_packages)
          finds it out, which takes more time.
        type: str
        default: auto
      container_runtime_packages:
        description:
          - The packages of the runtime. If the list is empty, the role installs none.
          - Defaults to C(containerd), C(docker.io) or C(cri-o). For containerd on dnf, the default is C(containerd.io).
        type: list
        elements: str
      container_runtime_install_packages:
        description: Whether this role installs the packages. Set it to V(false) if an earlier role does so.
        type: bool
        default: true
      container_runtime_upstream:
        description: Whether dnf installs containerd from Docker's repository, if no other repository is set. The
          Red Hat family has no package of containerd.
        type: bool
        default: false
        version_added: 1.1.0
      container_runtime_repository:
        description:
          - URL of the signed package repository, with a slash at its end. For apt, it must be a flat repository.
            If it is empty, the role uses the host's repositories.
          - Defaults to C(cluster_containerd_repository) with containerd, and to C(cluster_crio_repository) with
            CRI-O. If the latter is not set, the default is upstream's repository for the Kubernetes version.
        type: str
      container_runtime_repository_key:
        description:
          - URL of the repository's public key. For apt, it can also be the key itself in ASCII armor.
          - Defaults to C(cluster_containerd_key) or C(cluster_crio_key), or C(Release.key) below the repository
            on apt, C(repodata/repomd.xml.key) on dnf.
        type: str
      container_runtime_cri_socket:
        description:
          - The runtime's socket. The role also writes it to the configuration of C(crictl).
          - Defaults to C(cluster_cri_socket), or the runtime's default.
        type: str
      container_runtime_cgroup_driver:
        description:
          - The cgroup driver of containers. The kubelet needs the same one. P(kubeadm.ha.control_plane_init#role)
            uses the same variable.
          - Defaults to C(cluster_cgroup_driver), or V(systemd).
        type: str
        choices:
          - systemd
          - cgroupfs
      container_runtime_sandbox_image:
        description:
          - The pause image.
          - Defaults to the image of kubeadm for C(cluster_kubernetes_version), from C(cluster_image_repository)
            if that is set.
        type: str
      container_runtime_registry_mirrors:
        description:
          - Mirrors by registry. See M(kubeadm.ha.container_runtime).
          - Defaults to C(cluster_registry_mirrors), or none.
        type: dict
      container_runtime_registry_credentials:
        description:
          - By registry or mirror, a mapping of C(username) and C(password).
          - Defaults to C(cluster_registry_credentials), or none.
        type: dict
        no_log: true
        version_added: 1.0.0
      container_runtime_environment:
        description:
          - Environment variables of the runtime's service.
          - Defaults to those for C(cluster_proxy). C(cluster_control_plane_endpoint), C(cluster_pod_subnet) and
            C(cluster_service_subnet) are exceptions.
        type: dict
        version_added: 1.0.0
      container_runtime_cri_settings:
        description:
          - More settings of containerd's CRI plugin, with their names in containerd 1 below C(plugins."io.containerd.grpc.v1.cri").
            The role converts them for containerd 2.
          - Defaults to C(cluster_containerd_cri_settings), or none.
        type: dict
      container_runtime_settings:
        description:
          - More settings in the runtime's own format. They override all others.
          - Defaults to C(cluster_containerd_settings), C(cluster_crio_settings) or C(cluster_docker_settings),
            or none.
        type: dict
      container_runtime_cni_bin_dir:
        description:
          - The folder of CNI plugins.
          - Defaults to C(cluster_cni_bin_dir), or V(/opt/cni/bin).
        type: path
