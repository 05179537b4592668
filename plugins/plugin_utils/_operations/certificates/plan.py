# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of certificates.yml: a list, a renewal, or one stage of the replacement of the cluster's CA. Pure."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, describe
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._frame.approval import CONTROLLER
from ..._frame.plan import Plan, Step, each
from . import ca_rotation, printing, renewal, written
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
        steps = _renewal_steps(request, due)
    if request.changes_certificates:
        steps += _files(request, due, rotation)
    has_work = request.rotates or bool(due.work or request.due_kubeconfigs)
    restarting = _restarting_hosts(request, due, rotation)
    steps.append(Step("", _hosts_to_check(request, restarting) if has_work else [], "certificates_look_first"))

    unfinished = ca_rotation.left(rotation, request.rotated)
    if request.renewed:
        unfinished += renewal.unfinished(request, due)
    return Plan(
        steps=steps,
        text=printing.text(request, due, rotation),
        refusals=due.refusals,
        failure=describe(unfinished),
        left=renewal.errors_left(request, due),
        values=_values(request, due, rotation, Plan(steps).groups) | {"has_work": has_work, "restarting": restarting},
    )


def _renewal_steps(request: Request, due: Renewal) -> list[Step]:
    """Return the steps in the order of the plays."""

    def renewing(group: str, paths: Callable[[Work], Iterable[str]]) -> list[Step]:
        names = {host: ", ".join(sorted(paths(work))) for host, work in due.work.items()}
        return each({host: f"renew {listed}" for host, listed in names.items() if listed}, group)

    restarting = sorted(host for host, work in due.work.items() if work.changes_files_of_pods or work.pods)
    return [
        *renewing("certificates_kubeadm", lambda work: work.kubeadm),
        *renewing("certificates_requests", lambda work: work.requests.values()),
        *renewing("certificates_kubelet", lambda work: () if work.needs_token else work.kubelet),
        Step("restart the pods that use former certificates", restarting, "certificates_pods"),
        *renewing("certificates_kubelet", lambda work: work.kubelet if work.needs_token else ()),
        Step("", sorted(host for host, work in due.work.items() if work.needs_token), "certificates_token"),
        *(
            Step(f"renew the kubeconfig {os.path.basename(certificate.path)}", [CONTROLLER], covered_by=CLUSTER)
            for certificate in request.due_kubeconfigs
        ),
    ]


def _rotation_steps(request: Request, rotation: Rotation) -> list[Step]:
    """A person approves a stage as a whole."""
    hosts, stage = sorted(request.answering), f"stage {rotation.stage} of the CA rotation"
    return [
        Step(f"do {stage}", hosts, covered_by=stage),
        Step("renew the kubeconfigs that do not trust the same CAs", [CONTROLLER], covered_by=CLUSTER),
        *(Step("", [name], group) for name, change in rotation.steps.items() for group in change.groups),
    ]


def _files(request: Request, due: Renewal, rotation: Rotation) -> list[Step]:
    if not request.rotates:
        return [Step("", [name], writes=written.by_renewal(work)) for name, work in due.work.items()]
    return [
        Step("", [name], writes=written.by_stage(rotation.stage, rotation.steps[name], host.trust))
        for name, host in request.answering.items()
        if host.trust and name in rotation.steps
    ]


def _restarting_hosts(request: Request, due: Renewal, rotation: Rotation) -> list[str]:
    """Return the hosts on which the run checks, before its first change, that their pods can restart."""
    if request.rotates:
        return _control_planes(request) if rotation.stage == ca_rotation.TRUST else []
    return [name for name, work in due.work.items() if work.changes_files_of_pods]


def _control_planes(request: Request) -> list[str]:
    return [name for name, host in request.answering.items() if pki.CLUSTER_CA.private in host.authority_keys]


def _hosts_to_check(request: Request, restarting: list[str]) -> list[str]:
    """Return the hosts whose state the plan needs. A renewal without restarts also waits for etcd at its end."""
    if not request.changes_certificates or any(host.expired for host in request.answering.values()):
        return []  # much cannot work before the renewal
    hosts = restarting if request.rotates else restarting or _control_planes(request)[:1]
    # A renewal needs no variables. An inventory that does not describe the cluster must not prevent it.
    return hosts if hosts and request.has_valid_inventory() else []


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
