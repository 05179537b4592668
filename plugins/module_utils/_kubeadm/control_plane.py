# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a ClusterConfiguration with the control plane pods and the certificate of a host. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import Any, NamedTuple

from .._common.constants import ETCD_DATA_DIR
from .._common.names import find_address
from .values import arguments, find

SECTIONS = {
    "kube-apiserver": "apiServer",
    "kube-controller-manager": "controllerManager",
    "kube-scheduler": "scheduler",
}
"""The fields of ClusterConfiguration that describe a control plane pod."""

NONE = "none"
ETCD_FOLDER = "etcd's data folder"

# The flags that kubeadm itself sets in the three manifests. Source: phases/controlplane/manifests.go of 1.36. The first
# line is of older versions.
_OF_KUBEADM = """
insecure-port node-cidr-mask-size port
advertise-address allocate-node-cidrs allow-privileged authentication-kubeconfig authorization-kubeconfig
authorization-mode bind-address client-ca-file cluster-cidr cluster-name cluster-signing-cert-file
cluster-signing-key-file controllers enable-admission-plugins enable-bootstrap-token-auth etcd-cafile etcd-certfile
etcd-keyfile etcd-servers kubeconfig kubelet-client-certificate kubelet-client-key kubelet-preferred-address-types
leader-elect proxy-client-cert-file proxy-client-key-file requestheader-allowed-names requestheader-client-ca-file
requestheader-extra-headers-prefix requestheader-group-headers requestheader-username-headers root-ca-file
secure-port service-account-issuer service-account-key-file service-account-private-key-file
service-account-signing-key-file service-cluster-ip-range tls-cert-file tls-private-key-file
use-service-account-credentials
"""
# The same for etcd. Source: phases/etcd/local.go of 1.20 to 1.36.
_OF_KUBEADM_FOR_ETCD = """
advertise-client-urls cert-file client-cert-auth data-dir experimental-initial-corrupt-check
experimental-watch-progress-notify-interval feature-gates initial-advertise-peer-urls initial-cluster
initial-cluster-state key-file listen-client-urls listen-metrics-urls listen-peer-urls name peer-cert-file
peer-client-cert-auth peer-key-file peer-trusted-ca-file snapshot-count trusted-ca-file watch-progress-notify-interval
"""
# With another value, a running member would lose its data or its place in the cluster, or its clients would lose it.
FIXED_FOR_ETCD = frozenset(
    (
        *("name", "data-dir", "wal-dir", "force-new-cluster", "initial-cluster", "initial-cluster-state"),
        *("initial-cluster-token", "initial-advertise-peer-urls", "advertise-client-urls", "listen-peer-urls"),
    )
)


class Difference(NamedTuple):
    """One setting that has another value than the wanted one. All are texts for users."""

    setting: str
    found: str
    wanted: str


def differences(cluster: Mapping[str, Any], host: Mapping[str, Any]) -> list[Difference]:
    """The settings of a ClusterConfiguration that a control plane does not have.

    Pods without a manifest are left out, and flags that patches of kubeadm set, because a patch has precedence.

    Args:
        cluster: the configuration, which may have only some fields.
        host: see ``facts.control_plane``.
    """
    changes = []
    for pod, section in SECTIONS.items():
        if pod not in host["arguments"]:
            continue
        found = _by_name(text.partition("=")[::2] for text in host["arguments"][pod])
        for name, values in _by_name(arguments(find(cluster, f"{section}.extraArgs"))).items():
            if found.get(name) != values and name not in host["patched"].get(pod, ()):
                changes.append(Difference(f"{pod} --{name}", ", ".join(found.get(name, [NONE])), ", ".join(values)))
        for volume in find(cluster, f"{section}.extraVolumes") or ():
            if volume["mountPath"] not in host["mounts"].get(pod, ()):
                changes.append(Difference(f"{pod} volume {volume['name']}", NONE, volume["mountPath"]))
    missing = missing_names(cluster, host["names"])
    return [*changes, *([Difference("API server certificate", "no such names", ", ".join(missing))] if missing else [])]


def added_by_hand(cluster: Mapping[str, Any], host: Mapping[str, Any]) -> list[Difference]:
    """The flags that only the manifests of a host have, so that kubeadm removes them when it writes the manifests.

    Args:
        cluster: the complete ClusterConfiguration.
        host: see ``facts.control_plane``.
    """
    changes = []
    for pod, section in SECTIONS.items():
        named = dict(arguments(find(cluster, f"{section}.extraArgs")))
        known = {*_OF_KUBEADM.split(), *named, *host["patched"].get(pod, ())}
        found = _by_name(text.partition("=")[::2] for text in host["arguments"].get(pod, ()))
        changes += [
            Difference(f"{pod} --{name}", ", ".join(values), NONE)
            for name, values in found.items()
            if name not in known
        ]
    return changes


def etcd_by_hand(
    cluster: Mapping[str, Any], flags: Mapping[str, str], folder: str, patched: Collection[str]
) -> list[Difference]:
    """The flags and the data folder of a stacked etcd that kubeadm would not write again.

    Args:
        cluster: the complete ClusterConfiguration.
        flags, folder, patched: see ``facts.etcd_files``.
    """
    named = dict(arguments(find(cluster, "etcd.local.extraArgs")))
    changes = [
        Difference(f"etcd --{name}", value, named.get(name, NONE))
        for name, value in flags.items()
        if name not in patched and (named[name] != value if name in named else name not in _OF_KUBEADM_FOR_ETCD.split())
    ]
    recorded = etcd_folder(cluster, folder, patched)
    return [
        *changes,
        *([Difference(ETCD_FOLDER, folder, recorded)] if folder.rstrip("/") not in ("", recorded) else []),
    ]


def etcd_folder(cluster: Mapping[str, Any], folder: str, patched: Collection[str]) -> str:
    """The folder of the host that a member with this one has after kubeadm has written its manifest again."""
    if {folder.rstrip("/"), "data-dir"} & {*patched, *dict(arguments(find(cluster, "etcd.local.extraArgs")))}:
        return folder.rstrip("/")
    return str(find(cluster, "etcd.local.dataDir") or ETCD_DATA_DIR).rstrip("/")


def etcd_differences(
    cluster: Mapping[str, Any], flags: Mapping[str, str], folder: str, patched: Collection[str]
) -> list[Difference]:
    """The flags and the data folder of a ClusterConfiguration that a stacked etcd does not have, and can get.

    Args:
        cluster: the configuration, which may have only some fields.
        flags, folder, patched: see ``facts.etcd_files``.
    """
    changes = [
        Difference(f"etcd --{name}", flags.get(name, NONE), value)
        for name, value in dict(arguments(find(cluster, "etcd.local.extraArgs"))).items()
        if flags.get(name) != value and name not in {*patched, *FIXED_FOR_ETCD}
    ]
    wanted = etcd_folder(cluster, folder, patched) if find(cluster, "etcd.local.dataDir") else folder.rstrip("/")
    return (
        [*changes, *([Difference(ETCD_FOLDER, folder, wanted)] if folder.rstrip("/") != wanted else [])]
        if flags
        else []
    )


def missing_names(cluster: Mapping[str, Any], names: Iterable[str]) -> list[str]:
    """The ``certSANs`` that are not among these names of a certificate."""
    known = {*map(_canonical, names)}
    return [name for name in find(cluster, "apiServer.certSANs") or () if _canonical(name) not in known]


def _by_name(pairs: Iterable[Iterable[str]]) -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for name, value in pairs:
        found.setdefault(name, []).append(value)
    return found


def _canonical(name: str) -> str:
    """An IPv6 address has several forms."""
    return str(find_address(name) or name.lower())
