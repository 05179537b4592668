# SPDX-License-Identifier: GPL-3.0-or-later
"""A small cluster has containerd 1, and upgrade.yml moves it to containerd 2. Kubernetes stays."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from containerd1_cluster import CONTAINERD1, CONTROL_PLANE, MACHINES, write_inventory
from containerd2 import pack
from release import RELEASE, has_coredns
from support import Run, findings, host, playbook, served, succeed

pytestmark = [
    pytest.mark.state(CONTAINERD1),
    pytest.mark.skipif(RELEASE.minor < 24, reason="the lab can use Docker, and containerd 2 needs a later Kubernetes"),
]

UPGRADE = "playbooks/upgrade.yml"
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf"


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[str, str]]:
    """The URL of a server with containerd 2, and its release."""
    folder = tmp_path_factory.mktemp("containerd")
    release = pack(folder)
    with served(folder / "server") as url:
        yield url, release


def nodes() -> dict[str, tuple[str, bool]]:
    """By node, its container runtime, and whether it is cordoned."""
    items = json.loads(host(CONTROL_PLANE).check_output(f"{KUBECTL} get nodes --output json"))["items"]
    return {
        one["metadata"]["name"]: (one["status"]["nodeInfo"]["containerRuntimeVersion"], "unschedulable" in one["spec"])
        for one in items
    }


def test_moves_a_cluster_to_containerd_2(server: tuple[str, str], tmp_path: Path) -> None:
    url, release = server
    inventory = write_inventory(tmp_path, cluster_containerd_url=url)

    def run(book: str, version: str = release) -> Run:
        return playbook("-e", f"cluster_container_runtime_version={version}", inventory=inventory, book=book)

    before, etcd = nodes(), host(CONTROL_PLANE).check_output("pgrep -x etcd")
    assert all(runtime.startswith("containerd://1.") for runtime, _cordoned in before.values()), before

    assert "[RuntimeEndOfLife]" in succeed(playbook(inventory=inventory, book="playbooks/plan.yml")).output
    kept = succeed(run("site.yml"))
    assert kept.changes == set()
    assert "[ContainerRuntimeVersion]" in kept.output

    missing = run(UPGRADE, "2.99.0")
    assert (missing.code != 0, missing.changes) == (True, set()), missing.output
    assert "[PackageRepository]" in missing.output

    succeed(run(UPGRADE))
    for name, (runtime, cordoned) in nodes().items():
        assert re.match(rf"containerd://v?{re.escape(release)}\b", runtime), name
        assert not cordoned, name
        dump = host(name).check_output("containerd config dump")
        assert "restrict_oom_score_adj = true" in dump  # from cluster_containerd_cri_settings
        assert "version = 2" not in host(name).file("/etc/containerd/config.toml").content_string.splitlines()
    assert host(CONTROL_PLANE).check_output("pgrep -x etcd") == etcd, "containers continue to run"

    # containerd 2 has to stop pods that containerd 1 started, and to start them again.
    proxy = f"{KUBECTL} --namespace kube-system rollout"
    host(CONTROL_PLANE).check_output(f"{proxy} restart ds/kube-proxy && {proxy} status ds/kube-proxy --timeout=90s")
    for name in MACHINES:
        assert host(name).run(f"pgrep -f '^/opt/containerd-releases/{release}/bin/containerd-shim'").succeeded, name

    assert succeed(run(UPGRADE)).changes == set()
    again = succeed(run("site.yml"))
    assert again.changes == set()
    assert "[ContainerRuntimeVersion]" not in again.output
    if has_coredns():
        health = run("playbooks/health.yml")
        assert (findings(health), health.code) == (set(), 0), health.output
