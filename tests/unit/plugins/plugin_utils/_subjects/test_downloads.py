# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that hosts must download, their sources, and the plan's messages if a download is not possible."""

from __future__ import annotations

import pytest
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._packages import dnf_check
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import downloads
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.role_variables import evaluator


def needed(kind: str = "packages", **variables: object) -> dict[str, dict[str, str]]:
    """The packages, or the programs, of a control plane, a load balancer and an etcd host with these variables."""
    of_all = {"cluster_kubernetes_version": "1.31.2", "cluster_control_plane_endpoint": "192.0.2.10:6443", **variables}
    groups = {"control_plane": ["cp1"], "workers": [], "load_balancers": ["lb1"], "etcd": ["etcd1"]}
    hosts = ["cp1", "lb1", "etcd1"]
    inventory = Inventory({**groups, "scope": hosts}, task_vars(dict.fromkeys(hosts, of_all)), Templar(None))
    return {host: downloads.needed(inventory, host)[kind] for host in hosts}


def test_hosts_need_the_packages_that_their_roles_install() -> None:
    found = needed(cluster_virtual_ip="192.0.2.10", cluster_virtual_router_id=51)
    assert found["lb1"] == {"haproxy": "", "keepalived": ""}
    assert {"conntrack", "iptables", "containerd"} <= found["cp1"].keys() == found["etcd1"].keys()
    assert "python3-cryptography" in found["cp1"]
    assert {*found["cp1"].values()} == {""}
    assert needed()["lb1"] == {"haproxy": ""}
    assert "conntrack" not in needed(cluster_kubernetes_version="1.36.2")["cp1"]


@pytest.mark.parametrize(
    ("variables", "package", "url"),
    [
        ({"cluster_install_method": "packages"}, "kubelet", "https://pkgs.k8s.io/core:/stable:/v1.31/deb/"),
        ({"cluster_install_method": "packages", "cluster_package_repository": "http://m/"}, "kubeadm", "http://m/"),
        ({"cluster_containerd_repository": "http://m/"}, "containerd", "http://m/"),
        ({"cluster_container_runtime": "crio", "cluster_crio_repository": ""}, "cri-o", ""),
        ({"cluster_install_method": "existing"}, "kubeadm", None),
        ({"preflight_packages": []}, "containerd", None),
    ],
)
def test_packages_come_from_the_repository_of_the_inventory(variables: dict, package: str, url: str | None) -> None:
    assert needed(**variables)["cp1"].get(package) == url


@pytest.mark.parametrize(("role", "package"), [("container_runtime", "cri-o"), ("kubernetes_packages", "kubeadm")])
def test_plan_checks_the_default_repository_of_the_role(role: str, package: str) -> None:
    variables = {"cluster_container_runtime": "crio", "cluster_install_method": "packages"}
    value = evaluator(role, cluster_kubernetes_version="1.31.2", **variables, **{f"{role}_package_manager": "apt"})
    assert needed(**variables)["cp1"][package] == value(f"{{{{ {role}_repository }}}}")


def test_repositories_that_a_host_cannot_use_are_errors() -> None:
    lacking = {"cri-o": "http://m (404)", "kubeadm": "http://m (404)", "conntrack": "", "containerd": ""}
    seen = {"w1": Observation("w1", "", unavailable=lacking, machine={"runtimes": ["containerd"]}), "w2": None}
    found = [finding.problem for finding in downloads.unavailable(seen)]
    assert [(problem.expected, problem.code) for problem in found] == [
        ("conntrack", "MissingPackage"),
        ("cri-o, kubeadm", "PackageRepository"),
    ]


def test_binaries_come_from_the_servers_of_the_inventory() -> None:
    found = needed("programs", cluster_release_url="http://m/release", cluster_bin_dir="/opt/bin")
    assert found["cp1"]["/opt/bin/kubeadm"] == "http://m/release/v1.31.2/bin/linux/{architecture}/kubeadm.sha256"
    assert found["cp1"]["/opt/cni/bin/bridge"].startswith("https://github.com/")
    assert found["lb1"] == {}
    assert [*needed("programs", cluster_install_method="existing")["cp1"]] == ["bin/containerd"]


@pytest.mark.parametrize(
    ("variables", "suffix"),
    [
        ({}, ".sha256"),
        ({"cluster_architecture": "arm64", "cluster_crictl_version": "v1.31.0"}, ".sha256"),
        ({"cluster_checksums": dict.fromkeys(("kubeadm", "crictl", "cni_plugins"), "a" * 64)}, ""),
    ],
)
def test_plan_asks_for_the_files_that_the_role_downloads(variables: dict, suffix: str) -> None:
    value = evaluator("kubernetes_packages", cluster_kubernetes_version="1.31.2", omit=None, **variables)
    urls = value("{{ (__kubernetes_packages_binaries[:1] + __kubernetes_packages_archives) | map(attribute='url') }}")
    programs = needed("programs", cluster_container_runtime_version="distribution", **variables)
    assert [*programs["cp1"].values()] == [url + suffix for url in urls]


def test_plan_asks_the_repository_of_docker_that_the_role_uses() -> None:
    variables = {"container_runtime_package_manager": "dnf", "container_runtime_upstream": True}
    value = evaluator("container_runtime", **variables)
    assert value("{{ container_runtime_repository }}") == dnf_check.DOCKER_REPOSITORY
    assert value("{{ container_runtime_repository_key }}") == "https://download.docker.com/linux/rhel/gpg"
    own = evaluator("container_runtime", cluster_containerd_repository="http://m/", **variables)
    assert own("{{ container_runtime_repository_key }}") == "http://m/repodata/repomd.xml.key"


def test_kernel_whose_modules_are_gone_needs_an_update() -> None:
    seen = {"w1": Observation("w1", "", unavailable={"kernel-modules-extra-6.12.0-55.el10.x86_64": ""})}
    assert [finding.problem.code for finding in downloads.unavailable(seen)] == ["KernelModule"]
