# SPDX-License-Identifier: GPL-3.0-or-later
"""What would stop an upgrade halfway is found before it begins, and the rehearsal leaves nothing behind."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator

import pytest
from release import older_release
from support import CONTROL_PLANES, NODES, Run, api, host, playbook, succeed

pytestmark = pytest.mark.state("stacked", older=True)

COREDNS = "/api/v1/namespaces/kube-system/configmaps/coredns"
PATCHES = "/etc/kubernetes/patches"
ZONE = '\nexample.test:53 {\n    %s IN A {\n        answer "{{ .Name }} 60 IN A 192.0.2.7"\n    }\n}\n'


def upgrade(target: str, *argv: str) -> Run:
    return playbook("-e", f"cluster_kubernetes_version={target}", *argv, book="playbooks/upgrade.yml", seconds=5400.0)


def errors(run: Run) -> set[tuple[str, str, str]]:
    assert run.code != 0, run.output
    return {(error["host"], error["code"], error["subject"]) for error in run.result["errors"]}


def files(*names: str) -> dict[str, str]:
    """Return the checksums of kubeadm's files, and the names of all downloads."""
    kept = "find /etc/kubernetes /var/lib/kubelet/*.yaml -type f ! -path '*/kubeadm.ha-*' -exec sha256sum {} + | sort"
    left = "find /etc/kubernetes/tmp /var/cache /tmp /run /root -name 'kubeadm' -o -name '*dryrun*'"
    return {name: host(name).run(f"{kept}; {left}").stdout for name in names}


@contextlib.contextmanager
def obstacle(name: str, placing: str, removing: str) -> Iterator[None]:
    host(name).check_output(placing)
    try:
        yield
    finally:
        host(name).check_output(removing)


def wrong_patch(name: str, target: str) -> contextlib.AbstractContextManager[None]:
    path, patch = f"{PATCHES}/{target}9+json.json", '[{"op": "remove", "path": "/missing"}]'
    return obstacle(name, f"mkdir -p {PATCHES} && echo '{patch}' > {path}", f"rm {path}")


@contextlib.contextmanager
def zone_with(plugin: str) -> Iterator[None]:
    def write(text: str) -> None:
        api().request("PATCH", COREDNS, {"data": {"Corefile": text}}, "application/merge-patch+json")

    former = api().get(COREDNS)["data"]["Corefile"]
    write(former + ZONE % plugin)
    try:
        yield
    finally:
        write(former)


def test_check_mode_rehearses_and_leaves_nothing(target: str) -> None:
    before = files(*NODES)
    run = succeed(upgrade(target, "--check"))
    assert f"The rehearsal with kubeadm {target} has passed." in run.output
    assert "NotRehearsed" in {warning["code"] for warning in run.result["warnings"]}
    assert files(*NODES) == before


def test_one_refusal_names_the_obstacles_of_all_hosts(target: str) -> None:
    tmp, config = "/etc/kubernetes/tmp", "/var/lib/kubelet/config.yaml"
    fill = f"mkdir -p {tmp} && mount -t tmpfs -o size=1m full {tmp} && head -c 1M /dev/zero > {tmp}/db"
    with (
        obstacle("cp1", "mount --bind -o ro /usr/local/bin /usr/local/bin", "umount /usr/local/bin"),
        obstacle("cp2", fill, f"umount {tmp}"),
        wrong_patch("cp3", "kube-scheduler"),
        obstacle("w1", f"mount --bind -o ro {config} {config}", f"umount {config}"),
        wrong_patch("w2", "kubeletconfiguration"),
    ):
        before = files(*NODES)
        run = upgrade(target)
        assert files(*NODES) == before
    assert errors(run) == {
        ("cp1", "NotWritable", "/usr/local/bin"),
        ("cp2", "DiskSpace", tmp),
        ("cp3", "KubeadmRehearsal", "rehearsal of kubeadm upgrade"),
        ("w1", "NotWritable", config),
        ("w2", "KubeadmRehearsal", "rehearsal of kubeadm upgrade"),
    }
    assert (run.result["status"], run.changes) == ("refused", set())


def test_a_plugin_that_the_new_coredns_lacks_stops_the_run_before_a_restart(target: str) -> None:
    before = files(*CONTROL_PLANES)
    with zone_with("misspelt"):
        run = upgrade(target)
    assert run.code != 0
    assert "Unknown directive 'misspelt'" in " ".join(run.failures)
    assert files(*CONTROL_PLANES) == before
    assert host("cp1").check_output("kubeadm version -o short") == older_release().tag


def test_a_plugin_that_only_kubeadm_lacks_goes_through_the_upgrade(target: str) -> None:
    with zone_with("template"):
        assert re.search(r"Warning: cluster: Corefile: .*template", succeed(upgrade(target, "--check")).output)
        succeed(upgrade(target))
        assert "example.test:53" in api().get(COREDNS)["data"]["Corefile"]
    assert {node["status"]["nodeInfo"]["kubeletVersion"] for node in api().nodes()} == {f"v{target}"}
