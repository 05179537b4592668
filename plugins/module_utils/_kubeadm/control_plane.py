# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a ClusterConfiguration with the control plane pods and the certificate of a host. Pure."""

from __future__ import annotations

import posixpath
from collections.abc import Collection, Iterable, Mapping
from typing import Any, NamedTuple

from .._common.constants import ETCD_DATA_DIR, OWN_VOLUME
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
# The values of those that are the same in all clusters and versions, and that people change.
_VALUES = {
    "allow-privileged": "true",
    "authorization-mode": "Node,RBAC",
    "bind-address": "127.0.0.1",
    "controllers": "*,bootstrapsigner,tokencleaner",
    "enable-admission-plugins": "NodeRestriction",
    "enable-bootstrap-token-auth": "true",
    "kubelet-preferred-address-types": "InternalIP,ExternalIP,Hostname",
    "leader-elect": "true",
    "use-service-account-credentials": "true",
}
_VALUES_FOR_ETCD = {"listen-metrics-urls": "http://127.0.0.1:2381", "snapshot-count": "10000"}
# The paths that kubeadm mounts itself, some only if the host has them. Source: phases/controlplane/volumes.go.
MOUNTS_OF_KUBEADM = """
/etc/ca-certificates /etc/pki /etc/pki/ca-trust /etc/pki/tls/certs /etc/ssl/certs /usr/local/share/ca-certificates
/usr/share/ca-certificates /etc/kubernetes/pki /etc/kubernetes/controller-manager.conf /etc/kubernetes/scheduler.conf
/usr/libexec/kubernetes/kubelet-plugins/volume/exec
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
                is_own = volume["name"].startswith(OWN_VOLUME)  # such a name means nothing to users
                name, wanted = (volume["mountPath"], "mounted") if is_own else (volume["name"], volume["mountPath"])
                changes.append(Difference(f"{pod} volume {name}", NONE, wanted))
    missing = missing_names(cluster, host["names"])
    return [*changes, *([Difference("API server certificate", "no such names", ", ".join(missing))] if missing else [])]


def extended(cluster: Mapping[str, Any], added: Mapping[str, Any]) -> dict[str, Any]:
    """A ClusterConfiguration with the flags, volumes and names of another one. Its own flags have precedence."""
    result = dict(cluster)
    for section in added.keys() & {*SECTIONS.values()}:
        own = result[section] = _with_flags(cluster.get(section) or {}, added[section])
        if added[section].get("extraVolumes"):
            own["extraVolumes"] = [*(own.get("extraVolumes") or ()), *added[section]["extraVolumes"]]
        if added[section].get("certSANs"):
            own["certSANs"] = [*(own.get("certSANs") or ()), *missing_names(added, own.get("certSANs") or ())]
    if of_etcd := find(added, "etcd.local"):
        result["etcd"] = {
            **(cluster.get("etcd") or {}),
            "local": _with_flags(find(cluster, "etcd.local") or {}, of_etcd),
        }
    return result


def _with_flags(section: Mapping[str, Any], added: Mapping[str, Any]) -> dict[str, Any]:
    given = arguments(section.get("extraArgs"))
    if more := [pair for pair in arguments(added.get("extraArgs")) if pair[0] not in dict(given)]:
        return {**section, "extraArgs": [{"name": name, "value": value} for name, value in (*given, *more)]}
    return dict(section)


def flags_of_user(cluster: Mapping[str, Any], host: Mapping[str, Any], pod: str) -> list[str]:
    """Those that the next kubeadm passes on as they are, as ``name=value``. See ``added_by_hand``."""
    named = ["=".join(pair) for pair in arguments(find(cluster, f"{SECTIONS[pod]}.extraArgs"))]
    patched = {*host["patched"].get(pod, ())}
    return sorted({*named, *(one for one in host["arguments"].get(pod, ()) if one.partition("=")[0] in patched)})


def added_by_hand(cluster: Mapping[str, Any], host: Mapping[str, Any]) -> list[Difference]:
    """The flags and values that only the manifests of a host have, so that kubeadm undoes them when it writes these.

    Args:
        cluster: the complete ClusterConfiguration.
        host: see ``facts.control_plane``.
    """
    changes = []
    for pod, section in SECTIONS.items():
        written = {
            name: [value] for name, value in _VALUES.items() if (pod, name) != ("kube-apiserver", "bind-address")
        }
        written |= _by_name(arguments(find(cluster, f"{section}.extraArgs")))
        found = _by_name(text.partition("=")[::2] for text in host["arguments"].get(pod, ()))
        changes += [
            Difference(f"{pod} --{name}", ", ".join(values), ", ".join(written.get(name, [NONE])))
            for name, values in found.items()
            if name not in host["patched"].get(pod, ())
            and (written[name] != values if name in written else name not in _OF_KUBEADM.split() or name in _VALUES)
        ]
    return changes


def mounts_by_hand(cluster: Mapping[str, Any], host: Mapping[str, Any]) -> list[Difference]:
    """The mounts that kubeadm would not write again. See ``added_by_hand``."""
    etcd_files = (find(cluster, f"etcd.external.{name}") or "" for name in ("caFile", "certFile", "keyFile"))
    own = [*MOUNTS_OF_KUBEADM.split(), cluster.get("certificatesDir"), *map(posixpath.dirname, etcd_files)]
    own.append(dict(arguments(find(cluster, "controllerManager.extraArgs"))).get("flex-volume-plugin-dir"))
    found = []
    for pod, section in SECTIONS.items():
        extra = (volume["mountPath"] for volume in find(cluster, f"{section}.extraVolumes") or ())
        written = {posixpath.normpath(path) for path in (*own, *extra, *host["patched"].get(pod, ())) if path}
        others = [path for path in host["mounts"].get(pod, ()) if posixpath.normpath(path) not in written]
        found += [Difference(f"{pod} volume {path}", "mounted", NONE) for path in others]
    return found


def etcd_by_hand(
    cluster: Mapping[str, Any], flags: Mapping[str, str], folder: str, patched: Collection[str]
) -> list[Difference]:
    """The flags and the data folder of a stacked etcd that kubeadm would not write again.

    Args:
        cluster: the complete ClusterConfiguration.
        flags, folder, patched: see ``facts.etcd_files``.
    """
    named = {**_VALUES_FOR_ETCD, **dict(arguments(find(cluster, "etcd.local.extraArgs")))}
    if flags.get("listen-metrics-urls") == "http://[::1]:2381":  # kubeadm's value with IPv6
        named["listen-metrics-urls"] = named["listen-metrics-urls"].replace("127.0.0.1", "[::1]")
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
