# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for access and hardening."""

from __future__ import annotations

from ..kinds import Variable

ACCESS = {
    "cluster_kubeconfig_path": Variable(
        str,
        "Where to store the administrator's kubeconfig, on the machine that runs Ansible. The run adds it to the "
        "`.gitignore` of its folder.",
        default_text="`kubeconfig` in the inventory's folder; with `-i FOLDER`, `.kube/kubeconfig` there",
        groups=("control_plane",),
    ),
    "cluster_users": Variable(list, "Users with their own kubeconfig and limited rights.", shared=True),
}

SECURITY = {
    "cluster_security_profile": Variable(
        str,
        "`hardened` turns on the next six parts. Without this variable and its own, a part [stays as it "
        "is](security.md#parts).",
        default="default",
        choices=("default", "hardened"),
        shared=True,
    ),
    "cluster_encryption": Variable(
        str,
        "[Encryption of Secrets](operations/encryption.md) in etcd: `none`, `secretbox` or `aescbc`.",
        choices=("none", "secretbox", "aescbc"),
        default_text="`secretbox` in a new cluster",
        shared=True,
    ),
    "cluster_audit_log": Variable(
        bool, "Whether API servers write an audit log.", default_text="by profile", shared=True
    ),
    "cluster_pod_security": Variable(
        str,
        "The level for namespaces without a label: `privileged`, `baseline` or `restricted`.",
        choices=("privileged", "baseline", "restricted"),
        default_text="by profile",
        shared=True,
    ),
    "cluster_limit_anonymous_access": Variable(
        bool, "Whether only probes and joins work without a login.", default_text="by profile", shared=True
    ),
    "cluster_kubelet_certificates": Variable(
        bool,
        "Whether kubelets have certificates that API servers verify.",
        default_text="by profile; `true` with `cluster_metrics_server`",
        shared=True,
    ),
    "cluster_cis_benchmark": Variable(
        bool, "Whether flags, ciphers, modes and owners follow the benchmark.", default_text="by profile", shared=True
    ),
    "cluster_kubelet_certificate_names": Variable(
        list,
        "For one host: further names and addresses that its kubelet's certificate may have.",
        groups=("control_plane", "workers"),
    ),
    "cluster_oidc": Variable(
        dict, "The issuer for [logins with OpenID Connect](operations/access.md#openid-connect).", shared=True
    ),
    "cluster_control_plane_files": Variable(
        list,
        "[Files](security.md#files-for-the-control-plane) that all control planes get and mount.",
        secret=True,
        groups=("control_plane",),
    ),
}
