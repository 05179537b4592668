# SPDX-License-Identifier: GPL-3.0-or-later
"""Only upgrade.yml changes the container runtime of a member, and only to the version that the inventory describes."""

from __future__ import annotations

import datetime
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import runtime_releases
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import runtimes, variables
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.runtimes import VERSION, Runtime
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import plan as upgrade_plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import upgrade
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import downloads
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import runtime_support
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.role_variables import evaluator
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.upgrade_requests import request
from ansible_collections.kubeadm.ha.tests.unit.plugins.plugin_utils._operations.test_upgrade import (
    NEWEST,
    Cluster,
    member,
)
from ansible_collections.kubeadm.ha.tests.unit.plugins.plugin_utils._subjects.test_downloads import needed

KUBERNETES = versions.parse("1.36.2")
CRIO = {"cluster_container_runtime": "crio"}
TWO = {VERSION: "2.3.4"}
DEFAULT = runtimes.DEFAULT_CONTAINERD


def plan(
    cluster: Cluster, target: str, values: dict[str, Any], found: str, **seen: Any
) -> tuple[upgrade.Upgrade, dict[str, list[str]], str]:
    """The upgrade, its groups and its text, if all hosts have these variables and this release."""
    runtime, looks = Runtime.from_variables(values, versions.parse(target)), cluster.looks()
    wanted = cluster.wanted(versions.parse(target), runtimes=dict.fromkeys(looks, runtime))
    looks = {host: replace(look, **seen) for host, look in looks.items()}
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(upgrade.machine_checks, "check_node", lambda *_arguments: [])  # it needs a complete machine
        for look in looks.values():
            look.machine["runtime_releases"] = {runtime.name: found}
        made = upgrade.decide(wanted, looks, upgrade.Ask(NEWEST))
        planned = upgrade_plan.plan(request(wanted, looks, upgrade.Ask(NEWEST)), check_mode=False)
    return made, {host: planned.groups.get(host, []) for host in looks}, upgrade.text(wanted, made)


def codes(problems: list[Any]) -> set[str]:
    return {problem.code for problem in problems}


@pytest.mark.parametrize(
    ("text", "release"),
    [
        ("containerd github.com/containerd/containerd 1.6.20~ds1 1.6.20~ds1-1+b1", "1.6.20"),
        ("containerd github.com/containerd/containerd/v2 v2.3.4 0123abc", "2.3.4"),
        ("containerd://2.1.9+unknown", "2.1.9"),
        ("crio version 1.36.3\n   GoVersion: go1.26.1", "1.36.3"),
        ("", ""),
    ],
)
def test_finds_the_release(text: str, release: str) -> None:
    assert runtime_releases.number(text) == release


@pytest.mark.parametrize(
    ("values", "found", "new_host", "node", "upgrades"),
    [
        ({}, "1.6.20", "", "", False),
        (TWO, "1.6.20", "2.3.4", "", True),
        (TWO, "2.3.40", "2.3.4", "", True),
        (TWO, "2.3.4", "2.3.4", "2.3.4", False),
        (CRIO, "", "1.36", "", False),
        (CRIO, "1.35.2", "", "", True),
        (CRIO, "1.36.1", "1.36", "1.36", False),
        (CRIO, "1.37.0", "", "", False),
        ({**CRIO, VERSION: "1.36.3"}, "1.36.1", "1.36.3", "", True),
        ({**CRIO, "cluster_crio_repository": "https://m/v1.36/deb/"}, "1.35.2", "", "", True),
        ({**CRIO, "cluster_crio_repository": "https://m/v1.35/deb/"}, "1.35.2", "", "", False),
        ({**CRIO, "cluster_crio_repository": ""}, "1.35.2", "", "", False),
    ],
)
def test_only_an_upgrade_changes_a_member(values: dict, found: str, new_host: str, node: str, upgrades: bool) -> None:
    wanted = Runtime.from_variables(values, KUBERNETES)
    assert (wanted.for_site(found, is_member=False), wanted.for_site(found, is_member=True)) == (new_host, node)
    assert wanted.differs(found) == upgrades
    warnings = runtimes.check_member("w1", wanted, found, KUBERNETES)
    assert bool(warnings) == (upgrades or (wanted.name == "crio" and found[:4] not in ("", "1.36")))


@pytest.mark.parametrize(
    ("values", "kubernetes", "code"),
    [
        (TWO, "1.22.1", "ContainerRuntimeVersion"),
        ({VERSION: "1.33.1"}, "1.33.1", "ContainerRuntimeVersion"),
        ({**TWO, "cluster_container_runtime": "docker"}, "1.23.1", "ConflictingVariables"),
        ({**TWO, "cluster_containerd_settings": {"grpc": {"uid": 0}}}, "1.36.2", "UnsupportedSetting"),
        ({**CRIO, **TWO}, "1.36.2", "ConflictingVariables"),
        ({**CRIO, VERSION: "1.36.1", "cluster_crio_repository": ""}, "1.36.2", "ConflictingVariables"),
        ({**CRIO, VERSION: "1.35.1", "cluster_crio_repository": "https://m/"}, "1.36.2", None),
        (TWO, "1.36.2", None),
    ],
)
def test_refuses_versions_that_cannot_work(values: dict, kubernetes: str, code: str | None) -> None:
    assert codes(runtimes.check_inventory("w1", values, versions.parse(kubernetes))) == {code} - {None}


@pytest.mark.parametrize("value", ["v2.3.4", "2.3", 2.3, "2.3.4/..", "2.03.4"])
def test_refuses_other_forms(value: Any) -> None:
    with pytest.raises(Refusal, match="InvalidVariable"):
        variables.convert("w1", VERSION, value)


def test_upgrades_only_the_runtime() -> None:
    made, groups, text = plan(Cluster.of("1.36.2"), "1.36.2", TWO, "1.6.20")
    assert (made.refusals, made.path) == ([], [])
    assert {"upgrade_runtime", "upgrade_snapshot", "upgrade_control_plane"} <= {*groups["cp1"]}
    assert groups["w1"] == ["upgrade_runtime", "upgrade_workers"]
    assert "containerd 1.6.20 -> 2.3.4" in text
    assert "kubelet" not in text


def test_etcd_hosts_get_the_runtime_too() -> None:
    cluster = replace(Cluster.of("1.36.2"), etcd={"e1": "1.36.2"}, members=(member("e1"),))
    assert plan(cluster, "1.36.2", TWO, "1.6.20")[1]["e1"] == ["upgrade_etcd_last", "upgrade_runtime"]


def test_second_run_only_looks_for_static_pods_with_former_certificates() -> None:
    groups = plan(Cluster.of("1.36.2"), "1.36.2", TWO, "2.3.4")[1]
    found = {host: {*names} - {"upgrade_end"} for host, names in groups.items()}
    assert found == {"w1": set(), "w2": set(), **{host: {"upgrade_static_pods"} for host in ("cp1", "cp2", "cp3")}}


def test_runtime_of_control_planes_needs_all_members() -> None:
    cluster = replace(Cluster.of("1.36.2"), members=(member("cp1"), member("cp2"), member("cp3", healthy=False)))
    assert "EtcdMemberUnhealthy" in codes(plan(cluster, "1.36.2", TWO, "1.6.20")[0].refusals)


@pytest.mark.parametrize(("found", "refused"), [("2.4.0", {"Downgrade"}), ("2.3.5", set())])
def test_goes_back_only_to_a_patch_release(found: str, refused: set[str]) -> None:
    assert codes(plan(Cluster.of("1.36.2"), "1.36.2", TWO, found)[0].refusals) == refused


def test_refuses_a_release_that_the_server_lacks() -> None:
    lacking = {"/opt/containerd-releases/2.3.4/bin/containerd": "http://m (status 404)"}
    made = plan(Cluster.of("1.36.2"), "1.36.2", TWO, "1.6.20", unavailable=lacking)[0]
    assert codes(made.refusals) == {"PackageRepository"}


def test_crio_follows_kubernetes_without_a_warning() -> None:
    made = plan(Cluster.of("1.35.6"), "1.36.2", CRIO, "1.35.2")[0]
    assert made.runtimes.keys() == made.kubelets.keys() != set()
    assert "ContainerRuntimeVersion" not in codes(made.warnings)


def test_warns_of_control_planes_that_get_containerd_2_after_kubeadm_1_38() -> None:
    made = plan(Cluster.of("1.37.1"), "1.38.0", TWO, "1.7.24")[0]
    assert {one.host for one in made.warnings if one.code == "ContainerRuntimeVersion"} == {"cp1", "cp2", "cp3"}


def test_plan_role_and_module_mean_the_same_files() -> None:
    value = evaluator("container_runtime", **TWO)
    folder = value("{{ __container_runtime_folder }}")
    assert folder == runtime_releases.FOLDER.format("2.3.4")
    url = value("{{ __container_runtime_archive }}")
    assert needed("programs", **TWO)["etcd1"][f"{folder}/containerd"] == f"{url}.sha256sum"
    assert needed("programs", **TWO)["lb1"] == {}
    removed = evaluator("reset")("{{ __reset_containerd }}")
    assert removed == [*runtime_releases.LINKS, runtime_releases.DROP_IN, folder.removesuffix("/2.3.4/bin")]


@pytest.mark.parametrize(
    ("values", "found", "new_host", "upgrades"),
    [
        ({}, "", DEFAULT, False),
        ({}, "1.7.24", DEFAULT, True),
        ({}, "2.1.9", "", False),
        ({}, "2.3.4", "", False),
        ({VERSION: "distribution"}, "1.7.24", "", False),
        ({"cluster_containerd_repository": "https://m/"}, "", "", False),
    ],
)
def test_from_1_38_the_default_replaces_only_containerd_1(values, found, new_host, upgrades):
    wanted = Runtime.from_variables(values, versions.parse("1.38.0"))
    assert wanted.for_site(found, is_member=False) == new_host
    assert wanted.for_site(found, is_member=True) == ""
    assert bool(plan(Cluster.of("1.37.1"), "1.38.0", values, found)[0].runtimes) == upgrades


def test_site_does_not_need_the_default_release_for_a_host_with_containerd_2():
    cluster, target = Cluster.of("1.38.0"), versions.parse("1.38.0")
    lacking = {f"/opt/containerd-releases/{DEFAULT}/bin/containerd": "http://m"}
    looks = {
        host: Observation(host, "", unavailable=lacking, machine={"runtime_releases": {"containerd": release}})
        for host, release in {"w1": "2.2.1", "w2": "1.7.24"}.items()
    }
    wanted = cluster.wanted(target, runtimes=dict.fromkeys(looks, Runtime.from_variables({}, target)))
    assert [finding.problem.host for finding in downloads.for_site(wanted, looks)] == ["w2"]


@pytest.mark.parametrize("is_member", [True, False])
def test_only_hosts_of_a_cluster_are_sent_to_an_upgrade_for_their_old_release(is_member):
    cluster, version = Cluster.of("1.34.3"), versions.parse("1.34.3")
    look = Observation("w1", "", has_run=is_member, machine={"runtime_releases": {"containerd": "1.6.20"}})
    (warning,) = runtime_support.warnings(cluster.wanted(version), {"w1": look}, datetime.date(2027, 1, 1))
    assert ("upgrade.yml" in warning.action) == is_member


def test_releases_that_are_out_of_support():
    releases = ["1.6.20", "1.7.31", "2.0.7", "2.1.9", "2.3.4", "2.9.0"]
    ended = [release for release in releases if runtime_support.has_ended(release, datetime.date(2027, 1, 1))]
    assert ended == ["1.6.20", "1.7.31", "2.1.9"]
