# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of certificates.yml: a list, a renewal, or one stage of the replacement of the cluster's CA. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import describe
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._frame.plan import Plan, Step
from . import ca_rotation, printing, renewal
from .ca_rotation import Rotation
from .renewal import Renewal, Work
from .request import Request


def plan(request: Request) -> Plan:
    due = renewal.decide(request)
    rotation = ca_rotation.decide({name: host.trust for name, host in request.answering.items() if host.trust})
    if request.rotates:
        due = replace(due, work={}, refusals=due.refusals + ca_rotation.confirm(rotation, request.rotate_ca))
        steps = _rotation_steps(request, rotation)
    else:
        steps = [step for name, work in due.work.items() for step in _renewal_steps(name, work)]
    steps.append(Step("", _hosts_to_check(request, due, rotation), "certificates_look_first"))

    unfinished = ca_rotation.left(rotation, request.rotated)
    if request.renewed:
        unfinished += renewal.unfinished(request, due)
    return Plan(
        steps=steps,
        text=printing.text(request, due, rotation),
        refusals=due.refusals,
        failure=describe(unfinished),
        left=renewal.errors_left(request, due),
        values=_values(request, due, rotation, Plan(steps).groups),
    )


def _renewal_steps(name: str, work: Work) -> list[Step]:
    def where(is_due: object) -> list[str]:
        return [name] if is_due else []

    renewed = sorted([*work.kubeadm, *work.requests.values(), *work.kubelet])
    restarts = work.changes_files_of_pods or work.pods
    return [
        Step(f"renew {', '.join(renewed)}", where(renewed)),
        Step("", where(work.kubeadm), "certificates_kubeadm"),
        Step("", where(work.requests), "certificates_requests"),
        Step("", where(work.kubelet), "certificates_kubelet"),
        Step("", where(work.needs_token), "certificates_token"),
        Step("restart the pods that use former certificates", where(restarts), "certificates_pods"),
    ]


def _rotation_steps(request: Request, rotation: Rotation) -> list[Step]:
    """A person approves a stage as a whole."""
    hosts = sorted(request.answering)
    return [
        Step(f"change {', '.join(hosts)}", hosts, subject=f"stage {rotation.stage} of the CA rotation"),
        *(Step("", [name], group) for name, change in rotation.steps.items() for group in change.groups),
    ]


def _hosts_to_check(request: Request, due: Renewal, rotation: Rotation) -> list[str]:
    """Return the hosts on which the run checks, before its first change, that their pods can restart."""
    hosts = request.answering
    if any(host.expired for host in hosts.values()):
        return []  # much cannot work before the renewal
    restarting = []
    if request.rotates and rotation.stage == ca_rotation.TRUST:
        restarting = [name for name, host in hosts.items() if pki.CLUSTER_CA.private in host.authority_keys]
    elif request.renew:
        restarting = [name for name, work in due.work.items() if work.changes_files_of_pods]
    # A renewal needs no variables. An inventory that does not describe the cluster must not prevent it.
    return restarting if restarting and request.has_valid_inventory() else []


def _values(request: Request, due: Renewal, rotation: Rotation, groups: Mapping[str, Sequence[str]]) -> dict[str, Any]:
    """Return the content of ``certificates_made``."""
    changes = rotation.steps if request.rotates else {}
    hosts, members = {}, {}
    for name, host in request.answering.items():
        work, change = due.work.get(name, Work()), changes.get(name, ca_rotation.Step(ca=""))
        hosts[name] = {
            "groups": list(groups.get(name, ())),
            "kubeadm": list(work.kubeadm),
            "requests": list(work.requests.values()),
            "kubelet": list(work.kubelet),
            "ca": change.ca,
            "other_ca": list(change.renew),
            "kubelet_other_ca": change.kubelet,
            "node": host.node,
        }
        members[name] = {"node_name": host.member.get("name", name), "address": host.member.get("address", "")}
    return {
        "summary": printing.summary(request, due, rotation),
        "certificates": [{"host": name, **certificate.as_dict()} for name, certificate in printing.listed(request)],
        "hosts": hosts,
        "stage": rotation.stage,
        "ca_id": rotation.id,
        "ca_host": rotation.creator,
        "rotates": request.rotates,
        "signer": due.signer,
        "members": members,
        "warnings_found": [str(problem) for problem in sorted(due.warnings)],
    }
