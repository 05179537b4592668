# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of messages about packages, downloads, images and the container runtime."""

from __future__ import annotations

from ..kinds import Code

CODES = {
    "Architecture": Code(
        "`cluster_architecture` names another processor than the host has. Or an image lacks an architecture of the "
        "bundle.",
        "Remove the variable. Or choose another image.",
    ),
    "CgroupDriver": Code(
        "The kubelet and containerd have different cgroup drivers.",
        "If the kubelet's file was changed, correct it. Otherwise, set `cluster_cgroup_driver`, and run `site.yml`.",
    ),
    "Checksum": Code(
        "A download has another SHA-256 checksum, or the server has no checksum for it.",
        "Check the mirror and the proxy, or set the checksum yourself.",
    ),
    "ContainerRuntime": Code("The container runtime does not answer.", "Start it: `systemctl start containerd`."),
    "ContainerRuntimeVersion": Code(
        "The version of the container runtime does not work with this version of Kubernetes. As a warning: it may "
        "not work, or a host has another version than the inventory.",
        "Set `cluster_container_runtime_version`, and run `upgrade.yml`.",
    ),
    "DamagedArtifact": Code(
        "A file of the bundle has another size or checksum than its index, or the index cannot be read.",
        "Copy the file again, or run `bundle.yml` again.",
    ),
    "Downgrade": Code(
        "Package: the installed one is newer than the wanted version. Cluster or container runtime: it runs a newer "
        "version than the wanted one.",
        "Package: correct `cluster_kubernetes_version`, or set `cluster_package_downgrade` to `true`. Otherwise: set "
        "`cluster_kubernetes_version` or `cluster_container_runtime_version` to the present version or a later one.",
    ),
    "DuplicateProgram": Code(
        "The host has another kubeadm or kubelet, which comes first in the PATH or belongs to an [existing "
        "cluster](operations/take_over.md).",
        "Remove it, or set `cluster_install_method` and `cluster_bin_dir` as it was installed.",
    ),
    "DuplicateRepository": Code(
        "Another file in `/etc/apt` already has the same package repository. apt does not accept it with two keys. "
        "The collection uses your `.list` file, unless `cluster_package_key` is the text of a key.",
        "Remove it from the file in the message.",
    ),
    "ExpiredKey": Code(
        "The key of a package repository has expired.",
        "Nothing. The run downloads the key again. If the owner has announced another key, see `PackageRepository`.",
    ),
    "HeldPackage": Code(
        "apt holds a package of Kubernetes at another version.",
        "Run `apt-mark unhold`, or set `cluster_install_method` to `existing`.",
    ),
    "IgnoredLogin": Code(
        "containerd does not read a login of `cluster_registry_credentials`. It has announced the removal of this "
        "setting for 2.7.",
        "Remove the drop-in that replaces it, or choose an earlier `cluster_container_runtime_version`.",
    ),
    "ImagePull": Code(
        "The container runtime or `bundle.yml` cannot pull an image, or containerd cannot import it.",
        "Check the registry, its mirrors and the proxy. For etcd's image in an upgrade, set `upgrade_etcd_image` to "
        "one that the host can pull.",
    ),
    "ImagePullPolicy": Code(
        "A chart or a manifest always pulls an image, but with a bundle, nodes have no registry.",
        "Set `imagePullPolicy` to `IfNotPresent`, or add a mirror for its registry.",
    ),
    "ImagePush": Code(
        "The registry has refused an image of the bundle.",
        "Check `cluster_registry_credentials`, and that this user may write there.",
    ),
    "InterruptedPackages": Code(
        "An installation of packages was interrupted.",
        "Nothing. The run completes it. If that fails, correct the cause in the output, and run again.",
    ),
    "KubeadmVersion": Code(
        "The host's kubeadm does not have the version that the cluster or the upgrade needs.",
        "Install the version in the message, upgrade the node, or correct `cluster_kubernetes_version`.",
    ),
    "KubectlVersion": Code(
        "The version of kubectl does not work with the cluster's version.",
        "Install a version that fits, or correct `cluster_kubernetes_version`.",
    ),
    "KubeletVersion": Code(
        "Installation: the kubelet does not have the version that the cluster needs. Upgrade: a kubelet is too old "
        "for the new API server.",
        "Installation: install a version that fits, upgrade the node, or correct `cluster_kubernetes_version`. "
        "Upgrade: upgrade to the version in the message first.",
    ),
    "MissingArtifact": Code(
        "The bundle lacks its index, a file of its index, or something that the inventory needs.",
        "Copy the whole folder, or run [`bundle.yml`](operations/offline.md) with this inventory.",
    ),
    "MissingPackage": Code(
        "Host: its repositories do not have a package or version that the run needs. Controller: the Python package "
        "`cryptography` is missing.",
        "Host: run `apt-get update`, choose another version, or add a repository that has it. Controller: install "
        "the package for the Python that runs Ansible.",
    ),
    "MissingProgram": Code(
        "A host or the controller does not have a program that the run needs.",
        "Install it. For kubeadm and the kubelet, you can also choose another `cluster_install_method`.",
    ),
    "MissingPyYAML": Code(
        "The host has no PyYAML, and the controller's copy does not work there.",
        "Install `python3-yaml` on Debian and Ubuntu, or `python3-pyyaml` on the Red Hat family.",
    ),
    "OverriddenSetting": Code(
        "A file in `/etc/containerd/conf.d` overrides settings of the collection.",
        "Remove the settings from this file.",
    ),
    "PackageFailed": Code(
        "apt or dnf has failed, for example because of a conflict, a lock, or the script of a package.",
        "Correct the cause in the message, and run again.",
    ),
    "PackageManager": Code(
        "Kubernetes has no packages for the package manager of this host.",
        "Set `cluster_install_method` to `binaries`.",
    ),
    "PackageRepository": Code(
        "A package repository, or a server with binaries, does not answer or lacks a file. Or a repository's key "
        "does not match its signature. The plan asks the servers for what hosts lack, but with dnf not the host's "
        "own repositories.",
        "Check the version, the URL, the key and the proxy. If the message names the file of a source that was shut "
        "down, disable that source. Without internet access, use a mirror. If the owner has announced a new key, "
        "remove the old one from `/etc/apt/keyrings`.",
    ),
    "ProxiedRegistry": Code(
        "A registry with a private address, or in the domain of your hosts, is not in `no_proxy`. Hosts pull images "
        "from it through the proxy.",
        "Add it to `no_proxy` in `cluster_proxy`, unless the proxy can reach it.",
    ),
    "RuntimeEndOfLife": Code(
        "The developers of containerd publish no more security fixes for this release. Or a new host [cannot get the "
        "default release](operations/upgrade_runtime.md#the-default-version).",
        "Set `cluster_container_runtime_version`, and run `upgrade.yml`. If you rely on the fixes of your "
        "distribution, add the code to `cluster_kubeadm_ignore_preflight_errors`.",
    ),
    "RuntimeFile": Code(
        "A host lacks a file that `base_runtime_spec` or `BinaryName` names in `cluster_containerd_cri_settings`. It "
        "is an error for `base_runtime_spec` on a new host, and otherwise a warning.",
        "Put the file on the host, or [remove the setting](operations/export.md#files-of-containerd) from this "
        "host's variables.",
    ),
    "SELinuxMount": Code(
        "From Kubernetes 1.37 on, a node with SELinux can mount a volume with only one label. If two pods with "
        "different labels share it, the second one does not start.",
        "Set `securityContext.seLinuxChangePolicy` of such pods to `Recursive` before the upgrade.",
    ),
    "WrongProgram": Code(
        "The installed program does not have the expected version or files.",
        "Correct the URL, or the file on the mirror.",
    ),
}
