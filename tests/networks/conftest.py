# SPDX-License-Identifier: GPL-3.0-or-later
"""A control plane and two workers, with different pod networks one after the other.

NETWORK_IMAGES is a folder with a subfolder for each network: manifest.yml, and images from `docker save`.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support import Run, import_images, playbook, rewritten, succeed

IMAGES = Path(os.environ.get("NETWORK_IMAGES", "")).resolve()
HOSTS = ("cp1", "w1", "w3")
NETWORKS = {"flannel": "flannel", "kube-router": "manifest"}
"""The value of ``cluster_network`` by folder."""


def given(name: str) -> pytest.MarkDecorator:
    """Skip a network without images before the tests remove a running lab."""
    reason = f"NETWORK_IMAGES must name a folder with {name}/manifest.yml and its images"
    return pytest.mark.skipif(not (IMAGES / name / "manifest.yml").exists(), reason=reason)


@pytest.fixture(scope="module", params=[pytest.param(name, marks=given(name)) for name in NETWORKS])
def network(request: pytest.FixtureRequest) -> str:
    """The name of the network's folder."""
    return str(request.param)


@pytest.fixture(scope="module")
def folder(network: str) -> Path:
    return IMAGES / network


@pytest.fixture(scope="module")
def hosts(boot: Callable[..., None], folder: Path) -> None:
    """Hosts with the network's images."""
    boot(*HOSTS)
    import_images(HOSTS, sorted(folder.glob("*.tar")))


@pytest.fixture(scope="module")
def inventory(hosts: None, network: str, folder: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    def change(everything: dict[str, Any]) -> None:
        everything["children"] = {
            "control_plane": {"hosts": {HOSTS[0]: None}},
            "workers": {"hosts": dict.fromkeys(HOSTS[1:])},
        }
        everything["vars"] |= {
            "cluster_control_plane_endpoint": "10.210.0.21:6443",
            "cluster_virtual_ip": None,
            "cluster_network": NETWORKS[network],
            "cluster_network_manifests": [str(folder / "manifest.yml")],
        }

    return rewritten(tmp_path_factory.mktemp(network), change)


@pytest.fixture(scope="module")
def build(inventory: Path) -> Run:
    return succeed(playbook(inventory=inventory))
