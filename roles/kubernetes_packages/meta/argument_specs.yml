---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/kubernetes_packages.py.
argument_specs:
  main:
    short_description: Install kubeadm, kubelet, kubectl, crictl and CNI plugins
    description:
      - Downloads the programs, installs packages, or uses the installed programs. Enables the kubelet.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      kubernetes_packages_method:
        description:
          - V(binaries) downloads the programs, and creates the kubelet's systemd unit. V(packages) installs the
            packages of Kubernetes. V(existing) installs nothing.
          - Defaults to C(cluster_install_method), or else V(binaries).
        type: str
        choices:
          - binaries
          - packages
          - existing
      kubernetes_packages_version:
        description:
          - The Kubernetes version with a C(v), such as V(v1.36.2).
          - Defaults to C(cluster_kubernetes_version) with a C(v).
        type: str
      kubernetes_packages_only_kubeadm:
        description: Whether to install only kubeadm, as an upgrade does first.
        type: bool
        default: false
        version_added: 1.0.0
      kubernetes_packages_architecture:
        description:
          - The processor architecture in the URLs of the downloads, such as V(amd64) or V(arm64).
          - Defaults to C(cluster_architecture), or else an empty text, which means that of the host.
        type: str
      kubernetes_packages_bin_dir:
        description:
          - The folder for the programs. The modules find kubeadm in the PATH, in C(/usr/local/bin) and in C(/opt/bin).
          - Defaults to C(cluster_bin_dir), or else V(/usr/local/bin).
        type: path
      kubernetes_packages_cni_bin_dir:
        description:
          - The folder for the CNI plugins.
          - Defaults to C(cluster_cni_bin_dir), or else V(/opt/cni/bin).
        type: path
      kubernetes_packages_checksums:
        description:
          - SHA-256 checksums of the downloads. The role reads missing ones from the download's URL with C(.sha256).
          - Defaults to C(cluster_checksums) for the version in C(cluster_kubernetes_version), or else none.
        type: dict
        options:
          kubeadm:
            description: Of the program.
            type: str
          kubelet:
            description: Of the program.
            type: str
          kubectl:
            description: Of the program.
            type: str
          crictl:
            description: Of the archive.
            type: str
          cni_plugins:
            description: Of the archive.
            type: str
      kubernetes_packages_package_manager:
        description: Name of the Ansible module that installs packages, V(apt) or V(dnf). Only for V(packages).
        type: str
        default: apt
      kubernetes_packages_repository:
        description:
          - URL of the package repository, with a slash at its end. V(apt) needs a flat repository.
          - Defaults to C(cluster_package_repository), or else the repository of this minor version at pkgs.k8s.io,
            which has 1.24 and later.
        type: str
      kubernetes_packages_key:
        description:
          - URL of the repository's key. With V(apt), this can also be the ASCII-armored key itself.
          - Defaults to C(cluster_package_key), or else C(Release.key) (V(apt)) or C(repodata/repomd.xml.key) (V(dnf))
            in the repository.
        type: str
      kubernetes_packages_downgrade:
        description:
          - Whether the role can replace installed packages with older ones.
          - Defaults to C(cluster_package_downgrade), or else V(false).
        type: bool
      kubernetes_packages_release_url:
        description:
          - The server or mirror of Kubernetes' releases. The URL of a program is C(<this>/<version>/bin/linux/<architecture>/<program>).
          - Defaults to C(cluster_release_url), or else V(https://dl.k8s.io/release).
        type: str
      kubernetes_packages_crictl_version:
        description:
          - The version of crictl with a C(v).
          - Defaults to C(cluster_crictl_version), or else V(v1.34.0).
        type: str
      kubernetes_packages_crictl_url:
        description:
          - The server or mirror of crictl. Its URL is C(<this>/<crictl version>/crictl-<crictl version>-linux-<architecture>.tar.gz).
          - Defaults to C(cluster_crictl_url), or else V(https://github.com/kubernetes-sigs/cri-tools/releases/download).
        type: str
      kubernetes_packages_cni_plugins_version:
        description:
          - The version of the CNI plugins with a C(v). The role does not replace plugins that print no version,
            such as those of Debian.
          - Defaults to C(cluster_cni_plugins_version), or else V(v1.7.1).
        type: str
      kubernetes_packages_cni_plugins_url:
        description:
          - The server or mirror of the CNI plugins. Their URL is C(<this>/<plugins version>/cni-plugins-linux-<architecture>-<plugins
            version>.tgz).
          - Defaults to C(cluster_cni_plugins_url), or else V(https://github.com/containernetworking/plugins/releases/download).
        type: str
