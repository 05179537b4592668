# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's small chart, and Helm on a control plane."""

from __future__ import annotations

import json
from concurrent.futures import ThreadPoolExecutor

from kubelab.variables import MIRROR
from release import RELEASE
from support import eventually, host

PASSWORD = "Kanarienvogel-of-a-chart"
KUBECONFIG = "--kubeconfig /etc/kubernetes/admin.conf"


def sample(values=None, **fields):
    """An entry of cluster_charts."""
    given = {"image": RELEASE.image("pause"), "password": PASSWORD, **(values or {})}
    entry = {"name": "web", "namespace": "demo", "chart": "sample", "repository": f"{MIRROR}/charts"}
    return {**entry, "version": "1.0.0", "values": given, **fields}


def kubectl(control_plane, command):
    return host(control_plane).check_output(f"kubectl {KUBECONFIG} {command}")


def helm(control_plane, command):
    return host(control_plane).check_output(f"/opt/kubeadm-ha/helm/helm {KUBECONFIG} {command}")


def history(control_plane, release="web --namespace demo"):
    """The status of each revision, as Helm shows it."""
    return [one["status"] for one in json.loads(helm(control_plane, f"history {release} --output json"))]


def killed(control_plane, run):
    """Kill Helm while it waits for a pod that does not get ready. Return the run."""
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(run)
        pods = "get pods --namespace demo --output name"
        eventually(lambda: running.done() or len(kubectl(control_plane, pods).split()) > 1, "a second pod", 600)
        host(control_plane).run("pkill -KILL -x helm")
        return running.result()
