# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a host has of the security profile and of the control plane's files. The plan and the health report judge it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from typing import Any

from .._common import constants
from .._common.https_json import RequestFailed
from .._host import own_node, static_pods, systemd
from .._kubernetes import client as kube_api
from . import encryption, files, node, pod_security
from .encryption import Keyring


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

    @classmethod
    def from_dict(cls, values: Mapping[str, Any]) -> Security:
        """Build it from the result of ``observe``."""
        return cls(**{**values, "keyring": Keyring(**values["keyring"])})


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
        )
    )
