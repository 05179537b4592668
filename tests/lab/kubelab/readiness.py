# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds out whether the cluster of the lab is ready, with kubectl and without the code of the collection."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator, Mapping
from datetime import datetime
from pathlib import Path
from typing import Any

from . import shell
from .errors import LabError
from .lab import Lab

LEADERS = ("kube-controller-manager", "kube-scheduler")
RENEWAL_SECONDS = 10
"""A leader renews its lease every two seconds, or every five in the soak test."""

Document = Mapping[str, Any]


def wait(lab: Lab, kubeconfig: Path, seconds: float = 240) -> None:
    """Wait until the cluster is ready."""
    deadline = time.monotonic() + seconds
    while reasons := why_not_ready(lab, kubeconfig):
        if time.monotonic() > deadline:
            raise LabError(
                "the cluster",
                found="; ".join(reasons),
                expected=f"a ready cluster within {seconds:.0f} s",
                do="run playbooks/health.yml, or `lab logs HOST`",
            )
        time.sleep(2)


def why_not_ready(lab: Lab, kubeconfig: Path) -> list[str]:
    """Return all that is not ready: the API, nodes, leaders, and the pods of kube-system."""
    kubectl = [str(lab.state / "kubectl"), f"--kubeconfig={kubeconfig}", "--request-timeout=5s"]
    kinds = "nodes,pods,daemonsets,deployments,leases"
    try:
        # Without an API, the discovery of these kinds would wait for the timeout several times.
        shell.output([*kubectl, "get", "--raw=/readyz"])
        objects = json.loads(shell.output([*kubectl, "get", kinds, "--namespace=kube-system", "--output=json"]))
    except LabError as error:
        return [f"the API does not answer ({error})"]
    now = time.time()
    boot_times = {host.host: now - host.uptime_seconds for host in lab.status() if host.uptime_seconds is not None}
    return [reason for item in objects["items"] for reason in judge(item, boot_times, now)]


def judge(item: Document, boot_times: Mapping[str, float], now: float) -> Iterator[str]:
    """Yield why this object is not ready. After a boot, the API first shows the status from before it."""
    kind, name, status = item["kind"], item["metadata"]["name"], item.get("status", {})
    if kind == "Node" and not _is_ready(status):
        yield f"node {name} is not Ready"
    if kind == "Pod" and status.get("phase") != "Succeeded":
        # A node can have another name than its host.
        boot_time = boot_times.get(item["spec"].get("nodeName"), min(boot_times.values(), default=now))
        if not _is_ready(status):
            yield f"pod {name} is not Ready"
        elif not _has_started_since(status, boot_time):
            yield f"pod {name} has not started since the boot of its host"
    if kind == "DaemonSet" and status["numberReady"] < status["desiredNumberScheduled"]:
        yield f"DaemonSet {name} lacks Ready pods"
    if kind == "Deployment" and status.get("readyReplicas", 0) < item["spec"]["replicas"]:
        yield f"Deployment {name} lacks Ready pods"
    if kind == "Lease" and name in LEADERS and now - _timestamp(item["spec"]["renewTime"]) > RENEWAL_SECONDS:
        yield f"{name} has no leader"


def _is_ready(status: Document) -> bool:
    return any(entry["type"] == "Ready" and entry["status"] == "True" for entry in status.get("conditions", ()))


def _has_started_since(status: Document, moment: float) -> bool:
    states = [container["state"] for container in status.get("containerStatuses", ())]
    # The start of a container and the uptime of a host are both rounded to whole seconds.
    return all("running" in state and _timestamp(state["running"]["startedAt"]) >= moment - 2 for state in states)


def _timestamp(text: str) -> float:
    return datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()
