# SPDX-License-Identifier: GPL-3.0-or-later
"""Users' settings for kubeadm and its components are active on the first host and on joined hosts."""

from __future__ import annotations

from typing import Any

import pytest
from support import api, eventually, host
from variant_cluster import VARIANTS

pytestmark = pytest.mark.state(VARIANTS, read_only=True)

CONTROL_PLANES = ("cp1", "cp2")
each_control_plane = pytest.mark.parametrize("name", CONTROL_PLANES)


def static_pod(component: str, name: str) -> dict[str, Any]:
    """A kubelet that uses its own API server reports the static pods only about a minute after the join."""
    path = f"/api/v1/namespaces/kube-system/pods/{component}-{name}"
    eventually(lambda: api().find(path) is not None, f"{name} reports its {component}")
    return api().get(path)


def command(component: str, name: str) -> list[str]:
    return static_pod(component, name)["spec"]["containers"][0]["command"]


@each_control_plane
def test_components_have_their_arguments_from_both_forms(cluster: None, name: str) -> None:
    assert "--audit-log-maxage=7" in command("kube-apiserver", name)
    assert "--terminated-pod-gc-threshold=100" in command("kube-controller-manager", name)


@each_control_plane
def test_etcd_uses_the_configured_data_folder(cluster: None, name: str) -> None:
    assert "--data-dir=/var/lib/etcd/variants" in command("etcd", name)
    assert host(name).file("/var/lib/etcd/variants/member").is_directory


@each_control_plane
@pytest.mark.parametrize("component", ["kube-apiserver", "etcd"])
def test_patches_change_the_static_pods(cluster: None, component: str, name: str) -> None:
    assert static_pod(component, name)["metadata"]["annotations"]["example.com/owner"] == "variants"


@pytest.mark.parametrize("name", [*CONTROL_PLANES, "w1"])
def test_kubelet_has_its_arguments_and_its_configuration(cluster: None, name: str) -> None:
    node = api().get(f"/api/v1/nodes/{name}")
    assert node["metadata"]["labels"]["example.com/lab"] == "variants"
    assert node["status"]["capacity"]["pods"] == "60"
