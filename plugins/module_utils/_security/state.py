# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a host has of the security profile and of the control plane's files. The plan and the health report judge it."""

from __future__ import annotations

import contextlib
import importlib.util
import os
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from typing import Any

from .._common import constants
from .._common.files import read_text
from .._common.https_json import RequestFailed
from .._kubernetes import client as kube_api
from .._node import own_node, static_pods
from .._system import systemd
from . import encryption, files, node, pod_security, user_backups
from .encryption import Keyring

FILES_WITH_SETTINGS = (pod_security.FILE, constants.AUTHENTICATION_FILE)


@dataclass(frozen=True)
class Security:
    """The state of one host.

    Attributes:
        parts: see ``node.RECORD``.
        faults: by subject, what is found and what these parts need.
        files: digests by path; see ``files.listed``.
        kinds: see ``files.kinds``.
        volumes: by pod and name, the paths of the volumes that the collection has added.
        keyring: see ``Keyring``.
        kubelets: by node, the names and addresses that its kubelet's certificate may have; None if unknown.
        refused_pods: see ``pod_security.refused``.
        unreadable: see ``encryption.unreadable``.
        contents: by path, the public files that have the settings of these parts.
        user_backups: the user's jobs that back up etcd; see ``before_encryption``.
        missing_library: why the host cannot install the library with which keys are copied; see there.
    """

    parts: list[str] = field(default_factory=list)
    faults: dict[str, list[str]] = field(default_factory=dict)
    files: dict[str, str] = field(default_factory=dict)
    kinds: dict[str, str] = field(default_factory=dict)
    volumes: dict[str, dict[str, str]] = field(default_factory=dict)
    keyring: Keyring = field(default_factory=Keyring)
    kubelets: dict[str, str] | None = None
    refused_pods: dict[str, list[str]] = field(default_factory=dict)
    unreadable: str = ""
    contents: dict[str, str] = field(default_factory=dict)
    user_backups: list[str] = field(default_factory=list)
    missing_library: str = ""

    @classmethod
    def from_dict(cls, values: Mapping[str, Any]) -> Security:
        """Build it from the result of ``observe``."""
        return cls(**{**values, "keyring": Keyring(**values["keyring"])})


def before_encryption(timeout: float, *, api_answers: bool, has_bundle: bool) -> dict[str, Any]:
    """Return the attributes of ``Security`` by which an upgrade decides whether it can encrypt Secrets."""
    manifest = read_text(constants.POD_MANIFESTS[0]) or ""
    if encryption.FLAG in manifest or not (manifest or os.path.exists(constants.ETCD_MANIFEST)):
        return {}
    jobs, missing_library = user_backups.on_host(), ""
    with contextlib.suppress(RequestFailed):  # before 1.21, CronJobs have another API
        jobs += user_backups.in_cluster(kube_api.local_admin(timeout)) if api_answers else []
    if manifest and not has_bundle and not importlib.util.find_spec("cryptography"):
        from .._packages import package_check

        for reason in package_check.unavailable({"python3-cryptography": ""}).values():
            missing_library = reason or "no repository has it"
    return {"user_backups": jobs, "missing_library": missing_library}


def observe(run: systemd.Runner, options: Mapping[str, Any], timeout: float, *, api_answers: bool) -> dict[str, Any]:
    """Return a ``Security`` as a dictionary. ``options`` is the option ``security`` of ``node_info``."""
    parts, manifests = node.recorded(), {pod: text for pod, text in files.manifests().items() if text}
    faults = {change.subject: [change.before, change.after] for change in node.permissions(parts, run)}
    if node.KUBELET_CERTIFICATES in parts and own_node.has_run():
        if error := node.serving_error():
            faults["kubelet's port 10250"] = [error, "a certificate from the cluster's CA"]
        if manifests and (error := node.approver_error(run)):
            faults[node.APPROVER] = [error, "running, also after a reboot"]
    kubelets, refused, level = None, {}, options.get("pod_security")
    try:
        if api_answers and (node.KUBELET_CERTIFICATES in parts or options.get("kubelets")):
            kubelets = (kube_api.local_admin(timeout).find(constants.KUBELET_NAMES) or {}).get("data", {})
        if api_answers and level and not pod_security.is_enforced(level):
            refused = pod_security.refused(kube_api.local_admin(timeout), level)
    except RequestFailed as failure:
        refused = {"(all)": [f"unknown, because of an error ({failure})"]} if level else {}
    keyring = encryption.observe()
    contents = {path: read_text(path) for path in FILES_WITH_SETTINGS}
    return asdict(
        Security(
            parts=parts,
            faults=faults,
            files={entry["path"]: entry["digest"] for entry in files.listed()} if manifests else {},
            kinds=files.kinds(options.get("paths", ())),
            volumes={pod: static_pods.own_volumes_of(text) for pod, text in manifests.items()},
            keyring=keyring,
            unreadable=encryption.unreadable(timeout) if api_answers and keyring.configuration else "",
            kubelets=kubelets,
            refused_pods=refused,
            contents={path: text for path, text in contents.items() if text},
        )
    )
