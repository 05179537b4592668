# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the state of a host: files of kubeadm, certificates, and the answers of its own API server and etcd.

The plan decides what it means. No function returns a secret.

A host compiles each imported file in every task, so code that only some hosts need is imported where it is used.
"""

from __future__ import annotations

import contextlib
import datetime
import glob
import ipaddress
import os
import re
import socket
import time
from collections.abc import Sequence
from typing import Any

from .._common import constants, https_json, repeated, restore_record, upgrade_snapshots, versions, yaml_text
from .._common.files import read_each, read_text
from .._common.https_json import RequestFailed
from .._etcd import data_dir as etcd_data
from .._etcd import endpoints as etcd_endpoints
from .._kubeadm import patches
from .._kubernetes import client as kube_api
from .._kubernetes import kubeconfig
from .._load_balancer import endpoint_use, kubespray_proxy, local_proxy, local_proxy_servers
from .._networks import pod_routes
from .._node import certificates, etcd_protection, own_node, self_hosted, static_pods
from .._packages import apt
from .._pki import files as pki
from .._pki import x509
from .._system import platforms

LOG_CUT = b"Was the raft log corrupted, truncated, or lost?"
# Errors of bbolt, of etcd's log and of its snapshots. Those of permissions, locks and full disks are not among them.
DAMAGE = re.compile(
    rb"invalid database|checksum error|crc mismatch|freepages: failed|already freed|failed to recover v3 backend"
)


def collect(
    *,
    endpoint: str | None,
    version: versions.Version,
    timeout: float,
    etcd_data_dir: str = constants.ETCD_DATA_DIR,
    etcd_client_port: int = constants.ETCD_CLIENT_PORT,
    etcd_prefix: str | None = None,
    external_etcd: dict[str, Any] | None = None,
    rolling: bool = False,
) -> dict[str, Any]:
    """Read everything that the plan needs of this host.

    Args:
        endpoint: the control plane endpoint.
        version: the wanted version of Kubernetes.
        timeout: seconds for one answer.
        etcd_data_dir: the data directory of this host's etcd member.
        etcd_client_port: the client port of this member.
        etcd_prefix: the prefix of the API servers' keys, which are counted there; None to count none.
        external_etcd: what to read from an external etcd; see ``external.question``.
        rolling: also read ``budgets``, which can stop the drain of a node, and compare the hashes of etcd.

    Returns:
        - ``address``: the address from which this host connects to the endpoint.
        - ``package_manager``: the name of the Ansible module that installs packages.
        - ``packages_interrupted``: dpkg was interrupted.
        - ``expired_keys``: see ``apt.expired_keys``.
        - ``kubeadm_files``: the existing files of kubeadm.
        - ``ca``: the public key hash of the cluster's CA, from its file or the kubelet's kubeconfig; None without both.
        - ``public_keys``: the public key hash of each certificate and key, by path.
        - ``problems``: unreadable and invalid files, each as subject, found, expected, action and code.
        - ``certificates``: those that expire soon; see ``certificates.due``.
        - ``has_run``: the kubelet has a certificate from a running cluster.
        - ``identity``: the name of the node in this certificate, or None.
        - ``endpoint_addresses``: the IP addresses to which this host resolves the endpoint.
        - ``cri_socket``: the kubelet's container runtime, or None.
        - ``endpoint``: see ``_endpoint``.
        - ``api``: see ``cluster_facts.api_state``; None if the host has no API server.
        - ``etcd``: see ``etcd_state``; None if the host has no etcd member.
        - ``etcd_files``, ``back_ends``, ``kubelet``, ``control_plane``: see the functions with these names.
        - ``proxy_servers``: the addresses that its own proxy forwards to.
        - ``etcd_servers``: the etcd endpoints in the manifest of its API server.
        - ``external_etcd``: see ``probe.look``; None if the argument is missing.
        - ``missing_routes``: see ``pod_routes.missing``.
        - ``endpoint_use``: see ``endpoint_use.observe`` and ``kubespray_proxy.observe``.
        - ``stray_manifests``: see ``static_pods.strays``.
        - ``self_hosted``: see ``self_hosted.found``.
    """
    asked = external_etcd or {}
    keys = look_at_certificates(_client_files(asked) if asked else ())
    servers = etcd_endpoints.of_manifest(read_text(constants.POD_MANIFESTS[0]))
    found = own_node.kubeadm_files(etcd_data_dir)
    own_etcd = api = None
    if constants.ETCD_MANIFEST in found:
        from . import etcd_facts

        own_etcd = etcd_facts.observe(timeout, etcd_client_port, etcd_prefix, hashes=rolling)
    if constants.ADMIN_CONF in found:
        from . import cluster_facts

        api = cluster_facts.api_state(version, timeout, budgets=rolling)
    return {
        "address": _address(endpoint),
        "package_manager": platforms.package_manager(),
        "packages_interrupted": apt.interrupted(),
        "expired_keys": apt.expired_keys(),
        "kubeadm_files": found,
        "ca": keys.public_keys.get(constants.CLUSTER_CA) or kubelet_ca(),
        "public_keys": keys.public_keys,
        "problems": [[one.subject, one.found, one.expected, one.action, one.code] for one in keys.problems],
        "certificates": [one.as_dict() for one in certificates.due()],
        "has_run": own_node.has_run(),
        "identity": own_node.identity(),
        "endpoint_addresses": _endpoint_addresses(endpoint),
        "cri_socket": own_node.cri_socket(version),
        "endpoint": _endpoint(endpoint, timeout),
        "endpoint_use": endpoint_use.observe() | kubespray_proxy.observe(timeout),
        "api": api,
        "etcd": own_etcd,
        "etcd_files": etcd_files(etcd_data_dir, silent=own_etcd is not None and not own_etcd["answers"]),
        "back_ends": back_ends(read_text(constants.HAPROXY) or ""),
        "proxy_servers": sorted(local_proxy_servers.load()) if local_proxy.installed() else [],
        "etcd_servers": servers,
        "external_etcd": _external_etcd(asked, servers, timeout, hashes=rolling) if asked else None,
        "missing_routes": pod_routes.missing(),
        "stray_manifests": static_pods.strays(),
        "self_hosted": constants.ADMIN_CONF in found and self_hosted.found(timeout),
        "kubelet": kubelet(),
        "control_plane": control_plane() if constants.POD_MANIFESTS[0] in found else None,
    }


def _client_files(asked: dict[str, Any]) -> tuple[str, ...]:
    from .._etcd.external import FILES

    return tuple(asked[name] for name in FILES if name in asked)


def _external_etcd(asked: dict[str, Any], servers: list[str], timeout: float, *, hashes: bool) -> dict[str, Any]:
    """Query the wanted endpoints, and those that the API server uses now."""
    from .._etcd import probe as etcd_probe
    from .._etcd.external import FILES

    endpoints = sorted({*asked["endpoints"], *servers})
    files = [asked[name] for name in FILES]
    found = etcd_probe.look(endpoints, *files, asked["prefix"], timeout)
    return {**found, "examined": etcd_probe.examined(found, files, asked["prefix"], timeout, hashes=hashes)}


def _address(endpoint: str | None) -> str | None:
    """The source address of connections to the endpoint. The kernel selects it without sending a packet."""
    try:
        host, port = https_json.split_endpoint(endpoint) if endpoint else ("192.0.2.1", 9)
        family, kind, protocol, _name, target = socket.getaddrinfo(host, port, type=socket.SOCK_DGRAM)[0]
        with socket.socket(family, kind, protocol) as probe:
            probe.connect(target)
            return probe.getsockname()[0]
    except (OSError, ValueError):  # a name that does not resolve, or is invalid
        return None


def address_towards(places: Sequence[str], *, ipv6: bool) -> str | None:
    """The source address of connections to the first of these hosts that has a route, or else of the default route."""
    for place in (*places, "2001:db8::1" if ipv6 else "192.0.2.1"):
        try:
            found = socket.getaddrinfo(place, None, socket.AF_INET6 if ipv6 else socket.AF_INET, socket.SOCK_DGRAM)
        except (OSError, ValueError):
            continue
        target = found[0][4][0]
        source = _address(f"[{target}]:9" if ipv6 else f"{target}:9")
        # A host can resolve its own name to a loopback address.
        if source and not ipaddress.ip_address(source).is_loopback:
            return source
    return None


def _endpoint_addresses(endpoint: str | None) -> list[str]:
    try:
        host, port = https_json.split_endpoint(endpoint or "")
        return sorted({str(entry[4][0]) for entry in socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)})
    except (OSError, ValueError):
        return []


def look_at_certificates(etcd_client: Sequence[str] = (), settle: float = 1.0) -> pki.Findings:
    """Read and check this host's certificates and keys, with those of the kubelet.

    Args:
        etcd_client: see ``files.shared_pairs``.
        settle: seconds until a second check, if there are problems. A kubeadm of an interrupted run may still write
            these files.
    """
    kubelet = pki.Pair(constants.KUBELET_CERTIFICATE, constants.KUBELET_CERTIFICATE)
    known = pki.paths(pki.ALL)
    others = [pair for pair in pki.shared_pairs(etcd_client) if pair.public not in known] if etcd_client else []
    pairs = (*pki.ALL, kubelet, *others)
    found = pki.judge(pairs, read_each(pki.paths(pairs)), datetime.datetime.now(datetime.timezone.utc))
    if found.problems and settle:
        time.sleep(settle)
        return look_at_certificates(etcd_client, settle=0)
    return found


def kubelet_ca() -> str | None:
    """The public key hash of the CA in the kubelet's kubeconfig. It also exists if the CA's own file is lost."""
    for path in (constants.KUBELET_CONF, constants.BOOTSTRAP_CONF):
        try:
            return x509.parse(kubeconfig.parse(read_text(path) or "").ca).public_key_hash
        except ValueError:
            continue
    return None


def _endpoint(endpoint: str | None, timeout: float) -> dict[str, Any]:
    """Whether an API server answers at the endpoint, and its CA.

    Returns:
        ``answers``, ``ca`` (public key hash or None) and ``error`` (text or None). A refused or closed connection is no
        error: a load balancer without servers and a host without an API server cause it.
    """
    # This comes first, because each connection to an unused address waits until the timeout.
    error = _unreachable(endpoint, timeout) if endpoint else None
    if not endpoint or error:
        return {"answers": False, "ca": None, "error": error}
    failures: list[RequestFailed] = []
    for _attempt in range(2):  # a load balancer can choose an API server that has just stopped
        try:
            info = kube_api.cluster_info(f"https://{endpoint}", timeout)
        except RequestFailed as failure:
            failures.append(failure)
            continue
        repeated.note_request(failures)
        return {"answers": True, "ca": _hash(info), "error": None}
    return {"answers": False, "ca": None, "error": None}


def _unreachable(endpoint: str, timeout: float) -> str | None:
    """Why the address does not respond; None if it accepts or refuses connections."""
    try:
        socket.create_connection(https_json.split_endpoint(endpoint), timeout).close()
    except (ConnectionRefusedError, ConnectionResetError, ConnectionAbortedError):
        return None
    except socket.timeout:
        return f"no answer within {timeout:.0f} s"
    except (OSError, ValueError, UnicodeError) as error:
        return getattr(error, "strerror", None) or str(error)
    return None


def _hash(info: kubeconfig.Kubeconfig | None) -> str | None:
    try:
        return x509.parse(info.ca).public_key_hash if info else None
    except x509.MalformedCertificate:
        return None


def back_ends(configuration: str) -> list[str]:
    """The addresses of the servers in this host's HAProxy configuration, without ports."""
    servers = re.findall(r"^\s*server\s+\S+\s+(\S+):\d+", configuration, re.MULTILINE)
    return sorted({address.strip("[]") for address in servers})


def kubelet() -> dict[str, Any]:
    """The flags and the configuration of this host's kubelet.

    Returns:
        ``node_ip``: the flag of the running process. ``names``: of all its flags; none if ``flags`` has changed since
        its start, as it does in an interrupted upgrade. ``flags``: the content of kubeadm-flags.env.
        ``configuration``: its YAML. ``restarts``: it has to restart to read it. ``patched``: see
        ``patches.kubelet_fields``. ``patch``: the text of ``patches.OF_NODE``. ``other_cas``: the public key hashes
        of the CAs that it trusts besides the first one. ``next_ca``: that of the CA that will sign next.
        ``driver``: the cgroup driver that it runs with, only with ``restarts``. ``defaults``: the text of
        ``patches.DEFAULTS``. ``initialised``: kubeadm init has run here. ``values``: the flags of the
        running process, except for the one that can have a password. Missing ones are left out.
    """
    running = next((flags for _pid, flags in static_pods.processes("kubelet")), {})
    flags_file = f"{constants.KUBELET}/kubeadm-flags.env"
    found = {
        "node_ip": running.get("node-ip"),
        "names": [] if kubelet_is_outdated(flags_file) else sorted(running),
        "values": {name: value for name, value in running.items() if name != "manifest-url-header"},
        "flags": read_text(flags_file),
        "configuration": own_node.without_headers(read_text(constants.KUBELET_CONFIGURATION)),
        "restarts": kubelet_is_outdated(),
        "patched": patches.kubelet_fields(),
        "patch": read_text(f"{patches.FOLDER}/{patches.OF_NODE}"),
        "defaults": read_text(f"{patches.FOLDER}/{patches.DEFAULTS}"),
        # kubeadm init names this user. After a join, the kubelet writes the file itself, with another name.
        "initialised": constants.NODE_USER in (read_text(constants.KUBELET_CONF) or ""),
    }
    if found["restarts"]:
        found["driver"] = _cgroup_driver_of_pods()
    with contextlib.suppress(x509.MalformedCertificate, OSError):
        found["other_cas"] = [one.public_key_hash for one in x509.parse_all(read_text(constants.CLUSTER_CA) or "")[1:]]
    with contextlib.suppress(x509.MalformedCertificate, OSError):
        found["next_ca"] = x509.parse(read_text(pki.NEXT_CA.public) or "").public_key_hash
    return {name: value for name, value in found.items() if value}


def _cgroup_driver_of_pods() -> str:
    """Return the driver with which the kubelet has created the control group of all pods; empty if it is unclear."""
    drivers = [
        driver
        for driver, name in (("systemd", "kubepods.slice"), ("cgroupfs", "kubepods"))
        if os.path.isdir(f"/sys/fs/cgroup/{name}") or os.path.isdir(f"/sys/fs/cgroup/memory/{name}")
    ]
    return drivers[0] if len(drivers) == 1 else ""


def kubelet_is_outdated(path: str = constants.KUBELET_CONFIGURATION) -> bool:
    """Whether the kubelet started before the last change of a file that it reads."""
    with contextlib.suppress(FileNotFoundError):
        # A process that starts right after the change may seem to be a few milliseconds older.
        return static_pods.started_before("kubelet", os.stat(path).st_mtime - 1)
    return False


def control_plane() -> dict[str, Any]:
    """What this host's control plane pods have of the ClusterConfiguration. Those without a manifest are left out.

    Returns:
        ``arguments`` and ``mounts`` by pod, see ``static_pods``. ``names``: those in the API server's certificate.
        ``patched``: by pod, the flags and mounts in this host's patches for kubeadm. ``server``: its own API server.
        ``image``: that of the API server. ``missing``: by pod, see ``static_pods.missing_files``.
    """
    found = {pod: read_text(path) for pod, path in zip(constants.CONTROL_PLANE_PODS, constants.POD_MANIFESTS)}
    manifests = {pod: text for pod, text in found.items() if text is not None}
    mounts = {pod: static_pods.mounts_of(text) for pod, text in manifests.items()}
    return {
        "arguments": {pod: static_pods.arguments_of(text) for pod, text in manifests.items()},
        "mounts": mounts,
        "missing": {
            pod: static_pods.missing_files(read_text(f"{constants.MANIFESTS}/{pod}.yaml") or "")
            for pod in static_pods.NAMES
        },
        "names": api_server_names(),
        "image": static_pods.image_of(manifests.get("kube-apiserver", "")),
        "server": f"https://{static_pods.api_endpoint_of(manifests.get('kube-apiserver', ''))}",
        "patched": {
            pod: [*patches.flags(pod), *(path for path in paths if patches.have_path(pod, path))]
            for pod, paths in mounts.items()
        },
    }


def api_server_names() -> list[str]:
    """The names in the API server's certificate; none if it cannot be read."""
    try:
        return list(x509.parse(read_text(f"{constants.KUBERNETES}/pki/apiserver.crt") or "").names)
    except x509.MalformedCertificate:
        return []


def log_is_cut(pods: str = constants.POD_LOGS) -> bool:
    """Whether etcd stopped because it lost a part of its raft log, which the leader notices.

    Source: commitTo in raft's log.go, which panics ("Was the raft log corrupted, truncated, or lost?"). This reads the
    last two logs of the container, because a new container may have just started.
    """
    return any(LOG_CUT in log for log in _last_logs(pods))


def is_damaged(pods: str = constants.POD_LOGS) -> bool:
    """Whether etcd has stopped with a fatal error, because it cannot read its database or its log."""
    lines = (line for log in _last_logs(pods) for line in log.splitlines())
    return any(DAMAGE.search(line) and re.search(rb"panic|fatal| C \| ", line) for line in lines)


def _last_logs(pods: str) -> list[bytes]:
    logs = glob.glob(f"{pods}/kube-system_etcd-*/etcd/*.log")
    return [_end_of(path) for path in sorted(logs, key=lambda path: (os.path.getmtime(path), path))[-2:]]


def _end_of(path: str, size: int = 64 * 1024) -> bytes:
    try:
        with open(path, "rb") as file:
            file.seek(max(0, os.path.getsize(path) - size))
            return file.read(size)
    except OSError:
        return b""


def etcd_files(data_dir: str = constants.ETCD_DATA_DIR, *, silent: bool = False) -> dict[str, Any]:
    """Read the files of this host's etcd member.

    Args:
        data_dir: its data directory, unless its manifest has another one.
        silent: it does not answer. Only then, this searches its data and its log for the reason.

    Returns:
        - ``flags``: in its manifest; empty without one.
        - ``folder``: the folder of the host with its data. A volume can have another path in the pod. Empty without
          a manifest.
        - ``patched``: the names of the flags in this host's patches of etcd, and the folder if they have it.
        - ``kubernetes``: the Kubernetes version for which an etcd host runs its member; empty if unknown.
        - ``data``: see ``data_dir.look``.
        - ``began_alone``: see ``data_dir.began_alone``. This and the next four are False unless it is silent.
        - ``without_log``: its data has no write-ahead log.
        - ``log_cut``: see ``log_is_cut``.
        - ``damaged``: see ``is_damaged``.
        - ``process``: its process exists.
        - ``unprotected``: see ``etcd_protection.is_missing``.
        - ``service_manager``: the kubelet runs it without a cluster.
        - ``ca_in_the_making``: kubeadm was interrupted while it created etcd's CA or certificates.
        - ``restore``: see ``restore_record``.
        - ``snapshots``: the paths of those that upgrades have taken.
    """
    manifest = read_text(constants.ETCD_MANIFEST) or ""
    flags = static_pods.flags_of(manifest)
    folder = static_pods.etcd_folder_of(manifest, data_dir)
    documents = yaml_text.load_all(read_text(constants.ETCD_CONFIGURATION) or "", constants.ETCD_CONFIGURATION)
    kubernetes = next(filter(None, (yaml_text.value_at(document, "kubernetesVersion") for document in documents)), "")
    return {
        "flags": flags,
        "folder": folder if flags else "",
        "patched": [*patches.flags("etcd"), *([folder] if patches.have_path("etcd", folder) else [])],
        "kubernetes": kubernetes.removeprefix("v"),
        "data": etcd_data.look(folder),
        "began_alone": silent and etcd_data.began_alone(folder),
        "without_log": silent and not etcd_data.has_log(folder),
        "log_cut": silent and log_is_cut(),
        "damaged": silent and is_damaged(),
        "process": silent and any(static_pods.is_trusted(pid, "etcd") for pid, _flags in static_pods.processes("etcd")),
        "unprotected": etcd_protection.is_missing(manifest),
        "service_manager": os.path.exists(constants.SERVICE_MANAGER),
        "ca_in_the_making": os.path.exists(pki.ETCD_IN_THE_MAKING),
        "restore": restore_record.read(),
        "snapshots": upgrade_snapshots.stored(),
    }
