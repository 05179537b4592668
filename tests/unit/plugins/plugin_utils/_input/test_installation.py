# SPDX-License-Identifier: GPL-3.0-or-later
"""Which Kubernetes programs on a host are accepted, and which are refused."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import installation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.installation import (
    BINARIES,
    EXISTING,
    PACKAGES,
    Installation,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

VERSION = versions.parse("1.20.2")
UNIT = {"path": "/usr/lib/systemd/system/kubelet.service", "own": [], "reads_flags": True}
OWN_UNIT = {"path": "/etc/systemd/system/kubelet.service", "own": [], "reads_flags": True}
NO_UNIT = {"path": None, "own": [], "reads_flags": False}
PREPARED = {"differences": [], "plan": []}
OWN_DROP_IN = "/etc/systemd/system/kubelet.service.d/10-kubeadm.conf"

names = st.sampled_from(["kubeadm", "kubelet", "kubectl"])
methods = st.sampled_from(installation.METHODS)
folders = st.sampled_from(["/usr/bin", "/usr/local/bin", "/opt/bin", "/opt/kubernetes"])
found_versions = st.none() | st.builds(versions.Version, st.integers(15, 40), st.integers(0, 9)).map(str)


@st.composite
def programs(draw: st.DrawFn) -> dict[str, dict[str, Any]]:
    return {
        name: program(name, draw(found_versions), draw(folders), held=draw(st.booleans()))
        for name in draw(st.sets(names))
    }


def program(name: str, version: str | None, folder: str = "/usr/bin", *, held: bool = False) -> dict[str, Any]:
    said = f"v{version}" if version else "v1.20.2-rc.1"
    return {"path": f"{folder}/{name}", "version": version, "output": said, "held": held}


def found(version: str | None = "1.20.2", folder: str = "/usr/bin", **others: str) -> dict[str, dict[str, Any]]:
    versions_found = dict.fromkeys(("kubeadm", "kubelet", "kubectl"), version) | others
    return {name: program(name, value, folder) for name, value in versions_found.items()}


def new(
    wanted: Installation, there: dict[str, Any], unit: dict[str, Any] | None = None, manager: str = "apt"
) -> list[tuple[str, str]]:
    problems = installation.check_new_node("w1", wanted, VERSION, there, UNIT if unit is None else unit, manager)
    assert {problem.host for problem in problems} <= {"w1"}
    return [(problem.code, problem.found) for problem in problems]


@pytest.mark.parametrize("method", [BINARIES, PACKAGES])
def test_new_host_is_accepted_with_binaries_and_packages(method: str) -> None:
    assert new(Installation(method), {}, NO_UNIT) == []


def test_existing_programs_with_supported_versions_are_accepted() -> None:
    assert new(Installation(EXISTING), found()) == []
    assert new(Installation(EXISTING), found(kubelet="1.19.7", kubectl="1.21.0", kubeadm="1.20.0")) == []


@pytest.mark.parametrize(
    ("there", "codes"),
    [
        ({}, ["MissingProgram", "MissingProgram"]),
        (found(kubeadm="1.21.2"), ["KubeadmVersion"]),
        (found(kubeadm="1.19.2"), ["KubeadmVersion"]),
        (found(kubelet="1.21.2"), ["KubeletVersion"]),
        (found(kubelet="1.18.2"), ["KubeletVersion"]),
        (found(kubectl="1.22.2"), ["KubectlVersion"]),
        (found(None), ["KubeadmVersion", "KubectlVersion", "KubeletVersion"]),
    ],
)
def test_missing_and_unsupported_existing_programs_are_refused(there: dict[str, Any], codes: list[str]) -> None:
    assert [code for code, _found in new(Installation(EXISTING), there)] == codes


@pytest.mark.parametrize(
    ("unit", "text"),
    [
        (NO_UNIT, "no unit"),
        ({"path": "/etc/systemd/system/kubelet.service", "reads_flags": False}, "/etc/systemd/system/kubelet.service"),
        ({}, "no unit"),
    ],
)
def test_existing_kubelet_must_read_kubeadms_flags(unit: dict[str, Any], text: str) -> None:
    ((code, value),) = new(Installation(EXISTING), found(), unit)
    assert code == "KubeletUnit"
    assert value.startswith(text)


@pytest.mark.parametrize(
    ("wanted", "folder", "refused"),
    [
        (Installation(PACKAGES), "/usr/bin", False),
        (Installation(PACKAGES), "/usr/local/bin", True),
        (Installation(PACKAGES), "/opt/bin", True),
        (Installation(BINARIES), "/usr/bin", False),
        (Installation(BINARIES), "/usr/local/bin", False),
        (Installation(BINARIES), "/opt/bin", False),
        (Installation(BINARIES, bin_dir="/opt/bin"), "/usr/local/bin", True),
        (Installation(BINARIES, bin_dir="/opt/bin"), "/opt/bin", False),
        (Installation(BINARIES, bin_dir="/opt/kubernetes"), "/opt/bin", True),
    ],
)
def test_program_that_comes_first_in_the_path_is_refused(wanted: Installation, folder: str, refused: bool) -> None:
    assert bool(new(wanted, {"kubeadm": program("kubeadm", "1.20.2", folder)})) is refused


def test_units_that_override_those_of_packages_are_refused() -> None:
    own = {**OWN_UNIT, "own": [OWN_UNIT["path"], OWN_DROP_IN]}
    assert new(Installation(PACKAGES), {}, own) == [
        ("KubeletUnit", OWN_UNIT["path"]),
        ("KubeletUnit", OWN_DROP_IN),
    ]
    assert new(Installation(PACKAGES), {}, OWN_UNIT) == [("KubeletUnit", OWN_UNIT["path"])]
    assert new(Installation(BINARIES), {}, own) == []


@pytest.mark.parametrize(
    ("version", "held", "downgrade", "codes"),
    [
        ("1.20.2", True, False, []),
        ("1.20.1", False, False, []),
        ("1.20.1", True, False, ["HeldPackage"]),
        ("1.20.3", False, False, ["Downgrade"]),
        ("1.20.3", False, True, []),
        ("1.20.3", True, True, ["HeldPackage"]),
    ],
)
def test_packages_on_hold_and_newer_ones_are_refused(
    version: str, held: bool, downgrade: bool, codes: list[str]
) -> None:
    there = {"kubelet": program("kubelet", version, held=held)}
    assert [code for code, _found in new(Installation(PACKAGES, downgrade=downgrade), there)] == codes


@pytest.mark.parametrize(("manager", "known"), [("apt", True), ("dnf", True), ("zypper", False), ("auto", False)])
def test_packages_need_apt_or_dnf(manager: str, known: bool) -> None:
    assert bool(new(Installation(PACKAGES), {}, manager=manager)) is not known
    assert new(Installation(BINARIES), {}, manager=manager) == []


@given(methods, programs())
def test_another_version_is_refused_for_an_existing_node(method: str, there: dict[str, dict[str, Any]]) -> None:
    """A run refuses to change the kubeadm or the kubelet of a node. kubectl can have any version."""
    problems = installation.check_member("w1", Installation(method), VERSION, there, UNIT)
    changed = {name for name in ("kubeadm", "kubelet") if name in there and there[name]["version"] != "1.20.2"}
    refused = {problem.code for problem in problems if problem.expected == "v1.20.2"}
    assert refused == {f"{name.capitalize()}Version" for name in changed if method != EXISTING}


@pytest.mark.parametrize(
    ("version", "folder", "restores"),
    [("1.20.5", "/usr/bin", True), ("1.20.1", "/usr/bin", False), ("1.20.5", "/usr/local/bin", False)],
)
def test_kubelet_that_a_system_upgrade_replaced_gets_the_command_that_restores_it(
    version: str, folder: str, restores: bool
) -> None:
    there = found(version, folder)
    method = PACKAGES if folder == "/usr/bin" else BINARIES
    problems = installation.check_member("w1", Installation(method), VERSION, there, UNIT)
    actions = [problem.action for problem in problems if problem.code == "KubeletVersion"]
    assert ["'kubelet=1.20.2-*'" in action for action in actions] == [restores]


def test_program_that_does_not_answer_gets_no_advice_to_upgrade() -> None:
    there = found()
    there["kubeadm"] |= {"version": None, "output": ""}
    (problem,) = installation.check_member("w1", Installation(PACKAGES), VERSION, there, UNIT)
    assert problem.code == "KubeadmVersion"
    assert "load" in problem.action
    assert "Upgrade" not in problem.action


def test_another_installation_method_is_refused_for_an_existing_node() -> None:
    there = found("1.20.2", "/usr/local/bin")
    problems = installation.check_member("w1", Installation(PACKAGES), VERSION, there, OWN_UNIT)
    assert [problem.code for problem in problems] == ["DuplicateProgram", "DuplicateProgram", "KubeletUnit"]
    assert installation.check_member("w1", Installation(BINARIES), VERSION, there, OWN_UNIT) == []


@given(methods, programs(), st.sampled_from([UNIT, OWN_UNIT, {}]), st.sampled_from(["apt", "dnf", "zypper"]))
def test_each_problem_has_all_of_its_parts(
    method: str, there: dict[str, dict[str, Any]], unit: dict[str, Any], manager: str
) -> None:
    problems = installation.check_new_node("w1", Installation(method), VERSION, there, unit, manager)
    for problem in problems:
        assert all([problem.subject, problem.found, problem.expected, problem.code, problem.action.endswith(".")])


@pytest.mark.parametrize(("manager", "refused"), [("apt", False), ("dnf", True)])
def test_only_apt_accepts_the_key_itself(manager: str, refused: bool) -> None:
    key = "-----BEGIN PGP PUBLIC KEY BLOCK-----"
    assert bool(new(Installation(PACKAGES, key=key), {}, manager=manager)) is refused


def check(version: str = "1.20.2", **variables: Any) -> list[str]:
    """Codes and subjects of the problems in the inventory."""
    problems = installation.check_inventory("w1", Installation.from_variables(variables), version)
    return [f"{problem.code} {problem.subject}" for problem in problems]


def test_default_method_is_binaries() -> None:
    assert Installation.from_variables({}) == Installation()
    assert check() == []


@pytest.mark.parametrize(("version", "refused"), [("1.20.2", True), ("1.23.17", True), ("1.24.0", False), ("x", False)])
def test_packages_before_1_24_need_another_repository(version: str, refused: bool) -> None:
    assert bool(check(version, cluster_install_method=PACKAGES)) is refused
    own = "https://mirror.example.com/"
    assert check(version, cluster_install_method=PACKAGES, cluster_package_repository=own) == []


def test_repository_ends_with_a_slash() -> None:
    problems = check(cluster_install_method=PACKAGES, cluster_package_repository="https://mirror.example.com/deb")
    assert problems == ["InvalidVariable cluster_package_repository"]


def test_packages_need_the_default_folder_for_cni_plugins() -> None:
    assert check("1.30.1", cluster_install_method=PACKAGES, cluster_cni_bin_dir="/usr/lib/cni") != []
    assert check("1.30.1", cluster_cni_bin_dir="/usr/lib/cni") == []


@pytest.mark.parametrize(
    ("checksums", "subjects"),
    [
        ({"kubelet": "a" * 64}, []),
        ({"kubelett": "a" * 64}, ["name in cluster_checksums"]),
        ({"kubelet": "a" * 63}, ["cluster_checksums.kubelet"]),
        ({"cni_plugins": "sha256:" + "a" * 64}, ["cluster_checksums.cni_plugins"]),
        (None, []),
    ],
)
def test_malformed_checksums_are_refused(checksums: Any, subjects: list[str]) -> None:
    assert check(cluster_checksums=checksums) == [f"InvalidVariable {subject}" for subject in subjects]


# The plan.


def plan_with(cluster: SimulatedCluster, host: str, method: str, there: dict[str, Any]) -> build.Plan:
    seen = {
        name: look
        and dataclasses.replace(look, programs=there if name == host else {}, kubelet_unit=UNIT, preparation=PREPARED)
        for name, look in cluster.looks().items()
    }
    return site.make(cluster.wanted(installations={host: Installation(method)}), seen)


def test_plan_refuses_unsupported_programs_on_a_new_node() -> None:
    made = plan_with(SimulatedCluster(1, 1), "w1", EXISTING, found(kubelet="1.21.0"))
    assert [(problem.host, problem.code) for problem in made.refusals] == [("w1", "KubeletVersion")]
    assert made.api_host is None


def test_plan_warns_of_unsupported_programs_on_an_existing_node() -> None:
    made = plan_with(SimulatedCluster(1, 1).converge(), "w1", EXISTING, found(kubelet="1.21.0"))
    assert made.refusals == []
    assert [(problem.host, problem.code) for problem in made.warnings] == [("w1", "KubeletVersion")]


@pytest.mark.parametrize("method", [BINARIES, PACKAGES])
def test_plan_refuses_another_version_for_an_existing_node(method: str) -> None:
    cluster = SimulatedCluster(1, 1).converge()
    assert plan_with(cluster, "w1", method, found()).refusals == []
    (problem,) = plan_with(cluster, "w1", method, found(kubelet="1.20.1")).refusals
    assert (problem.host, problem.code, problem.expected) == ("w1", "KubeletVersion", "v1.20.2")


def test_plan_replaces_programs_on_a_new_node() -> None:
    assert plan_with(SimulatedCluster(1, 1), "w1", BINARIES, found("1.19.1")).refusals == []


@pytest.mark.parametrize(("kubelet", "known"), [("v1.20.1", False), ("v1.17.9", True), ("v1.19.0-eks-1", False)])
def test_plan_warns_of_nodes_with_an_old_kubelet(kubelet: str, known: bool) -> None:
    cluster = SimulatedCluster(1, 1).converge()
    cluster.nodes["w1"]["kubelet"] = kubelet
    assert [problem.host for problem in cluster.plan().warnings] == (["node w1"] if known else [])


@pytest.mark.parametrize("method", [BINARIES, PACKAGES, EXISTING])
def test_raised_version_gives_one_error(method: str) -> None:
    cluster = SimulatedCluster(3, 2).converge()
    seen = {
        name: look and dataclasses.replace(look, programs=found(), kubelet_unit=UNIT, preparation=PREPARED)
        for name, look in cluster.looks().items()
    }
    wanted = cluster.wanted(installations=dict.fromkeys(seen, Installation(method)))
    made = site.make(dataclasses.replace(wanted, version=VERSION._replace(minor=VERSION.minor + 1)), seen)
    assert [(problem.subject, problem.code) for problem in made.refusals] == [
        ("cluster_kubernetes_version", "FixedSetting")
    ]
    assert not [problem for problem in made.warnings if problem.code.startswith("Kube")]
