# SPDX-License-Identifier: GPL-3.0-or-later
"""Installed software is not replaced, and missing packages are reported before anything changes."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.installation import Installation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import VirtualIp
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import host_software
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import trust_as_template
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

SITE = Path(__file__).resolve().parents[5] / "playbooks/_site/tasks/prepare.yml"
RESOLVED = {"services": ["systemd-resolved"]}


def look(package_manager: str = "apt", **machine: object) -> Observation:
    return Observation("w1", "192.0.2.21", package_manager, machine=machine)


@pytest.mark.parametrize(
    ("runtime", "programs", "found"),
    [("containerd", ["containerd", "dockerd"], True), ("docker", ["dockerd"], True), ("crio", ["containerd"], False)],
)
def test_installed_runtime_is_recognized_by_its_program(runtime: str, programs: list[str], found: bool) -> None:
    assert host_software.has_runtime(look(runtimes=programs), runtime) is found
    assert host_software.has_runtime(None, runtime) is False


@pytest.mark.parametrize(("installed", "upstream"), [(True, False), (False, False), (False, True)])
def test_site_yml_installs_a_runtime_only_where_there_is_none(installed: bool, upstream: bool) -> None:
    """Debian's containerd would remove the containerd.io of Docker, and its containers would stop."""
    (preflight,) = [task for task in yaml.safe_load(SITE.read_text()) if task["name"] == "Prepare the system"]
    packages = preflight["vars"]["__preflight_planned_packages"]
    host = {
        "packages": ["keepalived"],
        "kernel_packages": ["m"],
        "has_runtime": installed,
        "upstream_runtime": upstream,
    }
    variables = {
        "inventory_hostname": "w1",
        "__site_plan": {"hosts": {"w1": host}},
        "container_runtime_repository": "",
        "container_runtime_packages": ["containerd"],
    }
    found = Templar(None, variables=variables).template(trust_as_template(packages))
    assert found == ["keepalived", "m", *([] if installed or upstream else ["containerd"])]


@pytest.mark.parametrize(
    ("seen", "is_missing"),
    [
        (look("dnf", os="rocky 9.4"), True),
        (look("dnf", os="rocky 9.4", runtimes=["containerd"]), False),
        (look("apt"), False),
        (None, False),
    ],
)
def test_red_hat_family_gets_containerd_from_upstream(seen: Observation | None, is_missing: bool) -> None:
    assert host_software.missing_packages({"w1": "containerd"}, {"w1": seen}) == []
    assert host_software.needs_upstream(seen, "containerd") is is_missing
    assert not host_software.needs_upstream(seen, None)
    problems = host_software.missing_packages({"w1": "docker"}, {"w1": seen})
    assert [problem.subject for problem in problems] == ["package docker"] * bool(
        seen and seen.package_manager == "dnf"
    )
    assert host_software.missing_packages({"w1": "crio"}, {"w1": seen}) == []


def test_entries_in_a_hosts_file_of_cloud_init_are_an_error() -> None:
    seen = {"w1": look(hosts_of_cloud_init=True), "w2": look(hosts_of_cloud_init=False), "w3": None}
    (problem,) = host_software.overwritten_hosts_files(["w1", "w2", "w3"], seen)
    assert (problem.host, problem.code) == ("w1", "HostsFile")
    assert host_software.overwritten_hosts_files([], seen) == []


@pytest.mark.parametrize(
    ("virtual_ip", "codes"),
    [
        (VirtualIp("192.0.2.10", 32, 10), ["UnmanagedHAProxy", "UnmanagedKeepalived"]),
        (VirtualIp("192.0.2.10", 32, 10, in_pods=True), ["UnmanagedHAProxy"]),
        (None, ["UnmanagedHAProxy"]),
    ],
)
def test_unmanaged_haproxy_or_keepalived_is_an_error(virtual_ip: VirtualIp | None, codes: list[str]) -> None:
    hosts = frozenset(("lb1", "lb2", "lb3"))
    wanted = replace(
        SimulatedCluster(1, 0).wanted(), load_balancers=hosts | {"lb4"}, scope=hosts, virtual_ip=virtual_ip
    )
    other = look(unmanaged=["haproxy", "keepalived"])
    problems = host_software.unmanaged_services(wanted, {"lb1": other, "lb2": look(), "lb3": None, "lb4": other})
    assert [(problem.host, problem.code) for problem in problems] == [("lb1", code) for code in codes]


def test_resolv_conf_is_set_only_if_hosts_differ_in_systemd_resolved() -> None:
    seen = {"cp1": look(**RESOLVED), "w1": look(), "w2": None}
    assert host_software.resolv_conf(seen["w1"], seen) == "/etc/resolv.conf"
    assert host_software.resolv_conf(seen["cp1"], seen) == ""
    assert host_software.resolv_conf(seen["w1"], {"w1": look(), "w2": look()}) == ""


@pytest.mark.parametrize(
    ("given", "codes"),
    [
        (Installation(), []),
        (Installation(architecture="arm64"), []),
        (Installation(architecture="arm"), []),
        (Installation(architecture="amd64"), ["Architecture"]),
        (Installation("packages", architecture="amd64"), []),
    ],
)
def test_architecture_of_another_processor_is_an_error(given: Installation, codes: list[str]) -> None:
    wanted = replace(SimulatedCluster(1, 0).wanted(), installations=dict.fromkeys(("w1", "w2"), given))
    problems = host_software.wrong_architectures(wanted, {"w1": look(architecture="arm64"), "w2": None})
    assert [problem.code for problem in problems] == codes
