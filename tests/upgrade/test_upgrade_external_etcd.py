# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with etcd on its own hosts is upgraded while a client writes: first these hosts, the leader last.

One control plane has packages from a mirror. The other hosts have downloaded programs.
"""

from __future__ import annotations

import itertools
import json
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from lookups import looking_up
from mixed_installation import ETCD, MIXED_INSTALLATION, WORKER, write_inventory
from release import older_release, upgrade_arguments
from support import Run, api, host, playbook, succeed
from traffic import PODS, Writer, pod

pytestmark = pytest.mark.state(MIXED_INSTALLATION, older=True)

DOWNLOADS = ("Download the binaries for a later installation", "Pull the images")

Upgrade = Callable[..., Run]


@pytest.fixture(scope="module")
def inventory(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return write_inventory(tmp_path_factory.mktemp("inventory"))


@pytest.fixture(scope="module")
def upgrade(target: str, inventory: Path) -> Upgrade:
    """Runs a playbook with the new version, by default the upgrade."""

    def run(*argv: str, book: str = "playbooks/upgrade.yml") -> Run:
        return playbook(*upgrade_arguments(), *argv, inventory=inventory, book=book, seconds=5400.0)

    return run


def leader() -> str:
    """The name of the etcd host with the leader."""
    files = "--cacert {0}/ca.crt --cert {0}/healthcheck-client.crt --key {0}/healthcheck-client.key"
    command = f"curl --silent {files.format('/etc/kubernetes/pki/etcd')} -X POST -d '{{}}' https://127.0.0.1:2379/v3"

    def ask(method: str) -> Any:
        return json.loads(host(ETCD[0]).check_output(f"{command}/{method}"))

    leading = ask("maintenance/status")["leader"]
    return next(str(one["name"]) for one in ask("cluster/member/list")["members"] if one["ID"] == leading)


def test_check_mode_only_prints_the_plan(upgrade: Upgrade, target: str) -> None:
    api().create(PODS, pod("alone", WORKER, ["sleep", "86400"]))
    run = succeed(upgrade("--check"))
    assert re.search(r"default/alone[^\[]*\[UnmanagedPods\]", run.output)
    assert f"kubelet and etcd restart, {older_release().version} -> {target}" in run.output
    assert set(run.changed.values()) == {0}
    refused = upgrade()
    assert ([one["code"] for one in refused.result["errors"]], refused.changes) == (["UnmanagedPods"], set())
    api().delete(f"{PODS}/alone")


def test_upgrades_etcd_hosts_first_and_the_leader_last(
    upgrade: Upgrade, target: str, request: pytest.FixtureRequest
) -> None:
    last = leader()
    with Writer("upgrade-external") as writer, looking_up(WORKER) as waits:
        run = upgrade()
        writer.goes_on()
    with request.config.pluginmanager.getplugin("capturemanager").global_and_fixture_disabled():
        print(
            f"\nLongest gap of the API: {writer.longest_gap:.1f} s at {writer.gap_began}. "
            f"{len(writer.written)} writes of {writer.started} were acknowledged. Longest lookup: {max(waits):.1f} s"
        )
    succeed(run)
    assert writer.lost() == writer.wrong == []
    assert max(waits) < 5  # without a leader of the controller managers, Services keep evicted pods
    upgraded = [line["on"] for line in run.tasks if line["task"].endswith("Start the etcd member")]
    assert sorted(upgraded) == [*ETCD]
    assert upgraded[-1] == last
    changes = (line for line in run.tasks if line["changed"])
    changed = [*itertools.dropwhile(lambda line: line["task"].endswith(DOWNLOADS), changes)]
    assert changed[0]["module"] == "kubeadm.ha.etcd_snapshot", "only downloads come before the snapshot"
    on_etcd = [index for index, line in enumerate(changed[1:], 1) if line["on"] in ETCD]
    assert on_etcd == [*range(1, len(on_etcd) + 1)], "after the snapshot, the etcd hosts change before all others"
    nodes = api().get("/api/v1/nodes")["items"]
    assert {node["status"]["nodeInfo"]["kubeletVersion"] for node in nodes} == {f"v{target}"}
    assert not any(node["spec"].get("unschedulable") for node in nodes)
    for name in ETCD:
        assert host(name).check_output("$(readlink /proc/$(pidof kubelet)/exe) --version") == f"Kubernetes v{target}"
        assert f'"v{target}"' in host(name).file("/etc/kubernetes/kubeadm-etcd.yaml").content_string


def test_second_run_changes_nothing(upgrade: Upgrade) -> None:
    assert set(succeed(upgrade()).changed.values()) == {0}
    site = succeed(upgrade(book="site.yml"))
    assert set(site.changed.values()) == {0}
    assert "prepares it again" not in site.output, site.output
