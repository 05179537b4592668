# SPDX-License-Identifier: GPL-3.0-or-later
"""A small cluster on its own hosts is upgraded.

If the lab has an older version, as in `make test`, the upgrade begins there. Otherwise it goes to another patch
release, whose programs are the same and report another version.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from charts import history, killed, kubectl, sample
from kubelab.releases import order
from lookups import look_up
from release import RELEASE, has_coredns, variables
from support import Run, host, lab, playbook, served, succeed, two_nodes

CONTROL_PLANE, WORKER = MACHINES = ("w6", "w7")
MOST_PODS = {CONTROL_PLANE: "41", WORKER: "42"} if RELEASE.minor > 25 else dict.fromkeys(MACHINES, "110")
OWN = {
    name: {"cluster_node_kubelet_configuration": {"maxPods": int(pods)}} if pods != "110" else None
    for name, pods in MOST_PODS.items()
}
PREVIOUS = max((one for one in RELEASE.offered if order(one) < order(RELEASE.version)), key=order, default=None)
OLDER, NEWER = sorted([RELEASE.version, PREVIOUS or RELEASE.other_patch], key=order)


@contextlib.contextmanager
def serve(tree: Path) -> Iterator[str]:
    """The URL of a server with the programs of both releases. The hosts have the images of both."""
    lab("up", *MACHINES)
    if PREVIOUS:
        yield variables()["cluster_release_url"]
        return
    if len(OLDER) != len(NEWER):
        pytest.skip(f"the text {OLDER} cannot replace {NEWER} in a program")
    for name in MACHINES:
        for image in RELEASE.images:
            if image.endswith(RELEASE.tag):
                other = image.replace(RELEASE.tag, f"v{RELEASE.other_patch}")
                host(name).check_output(f"ctr --namespace k8s.io images tag {image} {other}")
    for version in (OLDER, NEWER):
        folder = tree / f"v{version}" / "bin" / "linux" / "amd64"
        folder.mkdir(parents=True)
        for name in ("kubeadm", "kubelet", "kubectl"):
            program = (RELEASE.programs / name).read_bytes().replace(RELEASE.tag.encode(), f"v{version}".encode())
            (folder / name).write_bytes(program)
            (folder / f"{name}.sha256").write_text(hashlib.sha256(program).hexdigest())
    with served(tree) as url:
        yield url


def runner(downloads: str, folder: Path) -> Callable[..., Run]:
    """A function that runs a playbook for the small cluster."""
    inventory = two_nodes(folder, CONTROL_PLANE, WORKER, own=OWN, cluster_release_url=downloads)
    ignored = variables()["cluster_kubeadm_ignore_preflight_errors"]
    if not has_coredns():  # kubeadm 1.20 fails to check a missing CoreDNS
        ignored = [*ignored, "CoreDNSUnsupportedPlugins", "CoreDNSMigration"]

    def play(version: str, book: str, *argv: str, **chart: object) -> Run:
        given = {"cluster_kubernetes_version": version, "cluster_kubeadm_ignore_preflight_errors": ignored}
        (folder / "group_vars/all/charts.yml").write_text(json.dumps({"cluster_charts": [sample(**chart)]}))
        return playbook("-e", json.dumps(given), *argv, inventory=inventory, book=book)

    return play


def versions() -> dict[str, str]:
    """The version of each kubelet, and of the API server's image."""
    kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
    nodes = json.loads(host(CONTROL_PLANE).check_output(f"{kubectl} get nodes --output json"))["items"]
    manifest = host(CONTROL_PLANE).file("/etc/kubernetes/manifests/kube-apiserver.yaml").content_string
    image = next(line for line in manifest.splitlines() if " image: " in line)
    found = {node["metadata"]["name"]: node["status"]["nodeInfo"]["kubeletVersion"] for node in nodes}
    assert {node["metadata"]["name"]: node["status"]["capacity"]["pods"] for node in nodes} == MOST_PODS
    return {**found, "kube-apiserver": image.rpartition(":")[2]}


def change_chart(run):
    """By step, its run, and the chart's objects and revisions after it."""
    objects = "get deployments,greetings --namespace demo --output jsonpath='{.items[*].kind} {.items[*].text}'"
    steps = {"built": (None, kubectl(CONTROL_PLANE, objects), history(CONTROL_PLANE))}
    stopped = killed(CONTROL_PLANE, lambda: run(OLDER, "site.yml", values={"ready": False}))
    steps["killed"] = (stopped, kubectl(CONTROL_PLANE, objects), history(CONTROL_PLANE))
    changed = run(OLDER, "site.yml", "--diff", values={"greeting": "welcome", "password": "Another-Kanarienvogel"})
    steps["changed"] = (changed, kubectl(CONTROL_PLANE, objects), history(CONTROL_PLANE))
    removed = run(OLDER, "site.yml", state="absent")
    return {**steps, "removed": (removed, kubectl(CONTROL_PLANE, objects), None)}


def build_and_upgrade(tree: Path, folder: Path) -> tuple:
    """Return the versions after the build and after the upgrade, a second run of both, the health, and DNS times.

    The last value is the result of ``change_chart``.
    """
    with serve(tree) as downloads:
        run = runner(downloads, folder)
        succeed(run(OLDER, "site.yml"))
        before, unchanged = versions(), succeed(run(OLDER, "site.yml"))
        chart = change_chart(run)
        succeed(run(NEWER, "playbooks/upgrade.yml"))
        again = succeed(run(NEWER, "playbooks/upgrade.yml"))
        after, health = versions(), run(NEWER, "playbooks/health.yml", state="absent")
    lookups = [waited for _started, waited in look_up(WORKER, "10.96.0.10", 2)] if has_coredns() else []
    # The hosts stay for the search for secrets. Their programs would take processor time from the other tests.
    for name in MACHINES:
        host(name).run("systemctl stop kubelet bridge-network; pkill -KILL '^(kube-|etcd|coredns)'")
    return before, after, unchanged, again, health, lookups, chart
