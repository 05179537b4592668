# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take an encrypted snapshot on a control plane, for snapshot.yml and for the timer."""

from __future__ import annotations

import base64
import datetime
import io
import os
import socket
import stat
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from .._common import age, constants, yaml_text
from .._common.files import read_each, read_text, replacing
from .._common.problems import Problem, Refusal, refuse
from .._etcd import client as etcd
from .._node import stopped_pods
from .._pki import files as pki
from .._pki import x509
from .._security import files as mounted
from . import archive, contents, database, stream
from .archive import ApiServer

# The login user fetches the snapshot, but cannot list the folder.
FOLDER_MODE = 0o711
TIME = "%Y%m%dT%H%M%SZ"
# ConfigMaps in etcd. The text of the second one is YAML.
CLIENT_CA = "/configmaps/kube-system/extension-apiserver-authentication"
KUBEADM_CONFIG = "/configmaps/kube-system/kubeadm-config"


@dataclass(frozen=True)
class ControlPlane:
    """What a snapshot needs from this host.

    Attributes:
        server: how its API server connects to etcd.
        cluster_id: of its CA.
        files: the mode and the content of each file, by path.
        missing: the paths of the files that do not exist.
        warnings: damaged or expired certificates. The snapshot contains them anyway.
    """

    server: ApiServer
    cluster_id: str
    files: Mapping[str, tuple[int, bytes]]
    missing: list[str]
    warnings: list[Problem]


def sealed_etcd_key(public_key: str) -> dict[str, str]:
    """Return the key of etcd's CA as an age file in base64, by the hash of its public key, if this host has it."""
    text = read_text(str(pki.ETCD_CA.private))
    key_hash = text and x509.private_key_hash(text)
    if not text or not key_hash:
        return {}
    sealed = io.BytesIO()
    writer = age.Writer(sealed, public_key)
    writer.write(text.encode())
    writer.finish()
    return {key_hash: base64.b64encode(sealed.getvalue()).decode()}


def observe(host: str, etcd_ca_keys: Mapping[str, str] | None = None, *, stopped: bool = False) -> ControlPlane:
    """Read the files of this control plane that a snapshot contains.

    Args:
        host: for messages.
        etcd_ca_keys: from ``sealed_etcd_key``. None if the cluster has no etcd hosts.
        stopped: also read the manifests that a restore has moved aside.

    Raises:
        Refusal: this is not a control plane, or a file cannot be read.
    """
    manifests = mounted.manifests()
    if stopped:
        manifests = {pod: text or read_text(stopped_pods.aside(pod)) or "" for pod, text in manifests.items()}
    server = archive.own_api_server(host, manifests["kube-apiserver"])
    stacked = os.path.exists(constants.ETCD_MANIFEST)
    paths = archive.wanted_files(server, stacked=stacked)
    contents_by_path = read_each(paths)
    unreadable = [
        Problem(host, path, f"an error ({content.strerror or content})", "a file", "Repair the file.", "UnreadableFile")
        for path, content in contents_by_path.items()
        if isinstance(content, OSError)
    ]
    refuse(unreadable)
    texts = {path: str(content) for path, content in contents_by_path.items()}
    pairs = pki.shared_pairs(() if stacked else server.client)
    findings = pki.judge(pairs, texts, datetime.datetime.now(datetime.timezone.utc))
    cluster_id = pki.cluster_id(findings.public_keys.get(pki.CLUSTER_CA.public))
    if not cluster_id:
        action = "Use a control plane that has it."
        raise Refusal([Problem(host, pki.CLUSTER_CA.public, "no certificate", "the cluster's CA", action, "MissingCA")])
    files = {
        path: (stat.S_IMODE(os.stat(path).st_mode), Path(path).read_bytes())
        for path in (*texts, *(file["path"] for file in mounted.listed(manifests)))
    }
    missing = [path for path in paths if path not in texts]
    if etcd_ca_keys is not None and not stacked:
        if sealed := etcd_ca_keys.get(findings.public_keys.get(server.client[0], "")):
            files[archive.ETCD_CA_KEY] = (0o600, base64.b64decode(sealed))
        else:
            missing.append(str(pki.ETCD_CA.private))
    return ControlPlane(
        server, cluster_id, files, missing, [replace(problem, host=host) for problem in findings.problems]
    )


def take(options: Mapping[str, Any], *, check_mode: bool) -> tuple[dict[str, Any], list[Problem]]:
    """Take a snapshot. In check mode, only check if that is possible.

    Returns:
        The module's result, and warnings.

    Raises:
        Refusal: this is not a control plane, or its etcd lacks this cluster's data. Or the disk is full, or another
            run writes the file.
        RequestFailed: etcd does not answer.
        AgeError: the public key is not valid.
        OSError: the file cannot be written.
    """
    host, dest, timeout = socket.gethostname(), options["dest"], float(options["timeout_seconds"])
    age.recipients(options["public_key"])  # also check mode refuses a wrong key
    control_plane = observe(host, options.get("etcd_ca_keys"), stopped=options.get("stopped", False))
    context = etcd.client_context(*control_plane.server.client)
    source = stream.choose(
        control_plane.server.endpoints, context, timeout, prefix=control_plane.server.prefix, hashes=True
    )

    def stored(key: str) -> bytes:
        request = {"key": etcd.encoded(control_plane.server.prefix.rstrip("/") + key), "serializable": True}
        values = etcd.call(source.endpoint, context, "/kv/range", timeout, request).get("kvs") or [{}]
        return base64.b64decode(values[0].get("value", ""))

    problems = stream.space_problems(dest, source.database_bytes)
    ids = database.cluster_ids(stored(CLIENT_CA))  # none if ConfigMaps are encrypted
    if ids and control_plane.cluster_id not in ids:
        found, action = ", ".join(ids), f"Compare {pki.CLUSTER_CA.public} with the other control planes."
        problems.append(Problem(host, "cluster ID in etcd", found, control_plane.cluster_id, action, "ForeignCluster"))
    if not etcd.has_kubeadm_objects(source.endpoint, context, control_plane.server.prefix, timeout):
        # Snapshots of an empty etcd would replace the good ones, with each scheduled run.
        action = "Run recover.yml, and keep the earlier snapshots."
        problems.append(Problem(host, "etcd", "no objects of kubeadm", "the cluster's data", action, "EtcdDataLost"))
    refuse(problems)
    result: dict[str, Any] = {
        "path": dest,
        "endpoint": source.endpoint,
        "cluster_id": control_plane.cluster_id,
        "missing": control_plane.missing,
        "revision": source.revision,
    }
    if check_mode:
        # Only here, because the timer records the warnings of a snapshot as faults of that file.
        return result, [*control_plane.warnings, *source.warnings]
    config = stored(KUBEADM_CONFIG)
    manifest = {
        "cluster_id": control_plane.cluster_id,
        "cluster_name": setting(config, "clusterName") or "kubernetes",
        "kubernetes_version": setting(config, "kubernetesVersion"),
        "taken_at": datetime.datetime.now(datetime.timezone.utc).strftime(TIME),
        "etcd": {"version": source.version, "revision": source.revision},
    }
    with replacing(dest, FOLDER_MODE) as file:
        writer = age.Writer(file, options["public_key"])
        etcd_bytes, pieces = stream.receive(source, context, timeout)
        archive.write(writer, manifest, control_plane.files, etcd_bytes, pieces)
        writer.finish()
        size = file.tell()
        if os.environ.get("SUDO_UID", "").isdigit():
            os.fchown(file.fileno(), int(os.environ["SUDO_UID"]), -1)
    name = archive.name(str(manifest["cluster_name"]), control_plane.cluster_id, str(manifest["taken_at"]))
    return {**result, "name": name, "manifest": manifest, "size_bytes": size}, control_plane.warnings


def setting(config: bytes, name: str) -> str:
    """Return a setting of the ClusterConfiguration as etcd stores it. It is empty if it is missing or encrypted."""
    cluster = yaml_text.load_if_valid(contents.config_map(config).get("ClusterConfiguration"))
    return str(yaml_text.value_at(cluster, name) or "")
