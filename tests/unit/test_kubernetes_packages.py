# SPDX-License-Identifier: GPL-3.0-or-later
"""The package repositories of the role, and its systemd unit for the kubelet."""

from __future__ import annotations

import importlib
import re
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import WRITTEN
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import RUNTIMES
from ansible_collections.kubeadm.ha.plugins.module_utils._system import platforms
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.role_variables import evaluator

ROOT = Path(__file__).resolve().parents[2]
ROLE = ROOT / "roles" / "kubernetes_packages"
LAB = ROOT / "tests" / "lab"


def tasks(name: str) -> dict[str, Any]:
    """The modules that a task file calls, with their arguments."""
    loaded = yaml.safe_load((ROLE / "tasks" / f"{name}.yml").read_text())
    return {module: arguments for task in loaded for module, arguments in task.items() if module != "name"}


def arguments(name: str, module: str, **variables: str) -> dict[str, Any]:
    """The arguments of a module in a task file, with these variables."""
    value = evaluator("kubernetes_packages", **variables)
    return {key: value(given) if isinstance(given, str) else given for key, given in tasks(name)[module].items()}


def test_yum_repository_matches_the_documentation_of_kubernetes() -> None:
    variables = {"cluster_kubernetes_version": "1.34.2", "kubernetes_packages_package_manager": "dnf"}
    assert arguments("packages_dnf", "ansible.builtin.yum_repository", **variables) == {
        "name": "kubernetes",
        "description": "Kubernetes",
        "baseurl": "https://pkgs.k8s.io/core:/stable:/v1.34/rpm/",
        "gpgcheck": True,
        "gpgkey": "https://pkgs.k8s.io/core:/stable:/v1.34/rpm/repodata/repomd.xml.key",
        "exclude": ["kubeadm", "kubelet", "kubectl", "cri-tools", "kubernetes-cni"],
    }
    names = arguments("packages_dnf", "ansible.builtin.dnf", **variables)["name"]
    assert names == ["kubeadm-1.34.2", "kubelet-1.34.2", "kubectl-1.34.2", "cri-tools", "kubernetes-cni"]


@pytest.mark.parametrize("module", ["dnf", "dnf5"])
def test_dnf_gets_valid_options_and_disables_the_exclusion(module: str) -> None:
    call = tasks("packages_dnf")["ansible.builtin.dnf"]
    assert call["disable_excludes"] == tasks("packages_dnf")["ansible.builtin.yum_repository"]["name"]
    documentation = yaml.safe_load(importlib.import_module(f"ansible.modules.{module}").DOCUMENTATION)
    assert call.keys() <= documentation["options"].keys()


def test_apt_repository_is_that_of_the_minor_version() -> None:
    url = "https://pkgs.k8s.io/core:/stable:/v1.24/deb/"
    assert arguments("packages_apt", "kubeadm.ha.held_packages", cluster_kubernetes_version="1.24.17") == {
        "name": "kubernetes",
        "url": url,
        "key": f"{url}Release.key",
        "packages": {
            **dict.fromkeys(("kubeadm", "kubelet", "kubectl"), "1.24.17-*"),
            **dict.fromkeys(("cri-tools", "kubernetes-cni"), "*"),
        },
        "downgrade": False,
    }


def test_own_units_begin_with_a_marker() -> None:
    units = sorted((ROLE / "templates").iterdir())
    assert [unit.name for unit in units if not unit.read_text().startswith(WRITTEN)] == []
    assert len(units) == 2


def test_own_unit_starts_the_kubelet_as_the_packages_do(monkeypatch: pytest.MonkeyPatch) -> None:
    """Both read kubeadm's files from the same paths and in the same order as the packages of Kubernetes."""
    monkeypatch.syspath_prepend(str(LAB))
    from kubelab.artifacts import apt_repository

    def settings(text: str, bin_dir: str) -> list[str]:
        lines = re.findall(r"^(?:Environment|ExecStart).*$", text, re.MULTILINE)
        return [line.replace(bin_dir, "") for line in lines if "/etc/sysconfig" not in line]

    own = (ROLE / "templates" / "10-kubeadm.conf.j2").read_text()
    assert settings(own, "{{ kubernetes_packages_bin_dir }}") == settings(apt_repository._DROP_IN, "/usr/bin")
    assert len(settings(own, "")) == 6
    for name in [name for name in sys.modules if name.startswith("kubelab")]:
        monkeypatch.delitem(sys.modules, name)


def test_kubelet_starts_after_each_container_runtime() -> None:
    (after,) = re.findall("^After=(.*)$", (ROLE / "templates/kubelet.service.j2").read_text(), re.MULTILINE)
    assert {runtime.service for runtime in RUNTIMES.values()} <= {*after.split()}


@pytest.mark.parametrize(
    ("machine", "given", "expected"),
    [("x86_64", {}, "amd64"), ("aarch64", {}, "arm64"), ("aarch64", {"cluster_architecture": "arm"}, "arm")],
)
def test_programs_are_those_for_the_processor_of_the_host(
    machine: str, given: dict[str, str], expected: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("platform.machine", lambda: machine)
    value = evaluator("kubernetes_packages", cluster_kubernetes_version="1.34.2", **given)
    lists = yaml.safe_load((ROLE / "vars/main.yml").read_text())
    downloads = [*lists["__kubernetes_packages_binaries"], *lists["__kubernetes_packages_archives"]]
    urls = [platforms.for_this_host(value(one["url"])) for one in downloads]
    assert [re.findall(r"linux[/-](\w+)", url) for url in urls] == [[expected]] * 5
