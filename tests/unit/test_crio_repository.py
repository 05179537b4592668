# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the role container_runtime finds CRI-O, by the Kubernetes version and the host's package manager."""

from __future__ import annotations

import pytest
import yaml

from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.role_variables import ROLES, evaluator

UPSTREAM = "https://download.opensuse.org/repositories/isv:/cri-o:/stable:"
RPM_KEY = "repodata/repomd.xml.key"


@pytest.mark.parametrize(
    ("variables", "repository", "key"),
    [
        ({}, f"{UPSTREAM}/v1.34/deb/", f"{UPSTREAM}/v1.34/deb/Release.key"),
        ({"container_runtime_package_manager": "dnf"}, f"{UPSTREAM}/v1.34/rpm/", f"{UPSTREAM}/v1.34/rpm/{RPM_KEY}"),
        ({"cluster_crio_repository": "https://m/"}, "https://m/", "https://m/Release.key"),
        ({"cluster_crio_repository": "https://m/", "cluster_crio_key": "https://k"}, "https://m/", "https://k"),
    ],
    ids=["apt", "dnf", "mirror", "mirror and key"],
)
def test_repository_is_upstreams_or_the_configured_one(variables: dict[str, str], repository: str, key: str) -> None:
    value = evaluator(
        "container_runtime", cluster_container_runtime="crio", cluster_kubernetes_version="1.34.2", **variables
    )
    assert value("{{ container_runtime_repository }}") == repository
    assert value("{{ container_runtime_repository_key }}") == key


@pytest.mark.parametrize(
    ("version", "package"), [("", "cri-o"), ("1.34", "cri-o-1.34.*"), ("1.34.1", "cri-o-1.34.1-*")]
)
def test_dnf_installs_the_wanted_version(version: str, package: str) -> None:
    tasks = yaml.safe_load((ROLES / "container_runtime/tasks/repository_rpm.yml").read_text())
    variables = {"container_runtime_version": version, "container_runtime_packages": ["cri-o"]}
    value = evaluator("container_runtime", cluster_container_runtime="crio", **variables)
    assert value(tasks[1]["ansible.builtin.dnf"]["name"]) == [package, "container-selinux"]
