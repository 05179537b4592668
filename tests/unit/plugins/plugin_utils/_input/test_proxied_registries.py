# SPDX-License-Identifier: GPL-3.0-or-later
"""Images of the site's own registry should not come through the proxy."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import proxied_registries, variables

HOSTS = ["cp1.example.com", "192.0.2.11", "w1"]
MIRROR = {"docker.io": ["https://harbor.example.com:8443/hub"]}


def found(no_proxy: Any = None, *, http: str | None = "http://proxy:3128", **others: Any) -> list[str]:
    site = {"cluster_proxy": {"http": http, "no_proxy": no_proxy}, "cluster_control_plane_endpoint": "192.0.2.10:6443"}
    problems = proxied_registries.check({**variables.DEFAULTS, **site, **others}, HOSTS)
    return [problem.found.split()[-1] for problem in problems]


@pytest.mark.parametrize(
    ("others", "registry"),
    [
        ({"cluster_registry_mirrors": MIRROR}, "harbor.example.com"),
        ({"cluster_image_repository": "10.1.2.3:5000/kubernetes"}, "10.1.2.3"),
        ({"cluster_registry_credentials": {"[fd00::1]:5000": {}}}, "fd00::1"),
    ],
)
def test_registry_of_the_site_should_be_an_exception(others: dict[str, Any], registry: str) -> None:
    assert found(**others) == [registry]
    assert found([registry], **others) == []
    assert found(http=None, **others) == []


@pytest.mark.parametrize(
    "no_proxy", [".example.com", "example.com,10.0.0.0/8", ["*.example.com"], "*", "harbor.example.com:8443"]
)
def test_exception_can_have_each_usual_form(no_proxy: Any) -> None:
    assert found(no_proxy, cluster_registry_mirrors=MIRROR) == []


def test_subnet_is_an_exception_for_its_addresses() -> None:
    assert found("10.0.0.0/8", cluster_image_repository="10.1.2.3/k8s") == []
    assert found("10.2.0.0/16", cluster_image_repository="10.1.2.3/k8s") == ["10.1.2.3"]


@pytest.mark.parametrize(
    "registry", ["registry.k8s.io", "ghcr.io/site", "8.8.8.8:5000", "192.0.2.10:5000", "example.org"]
)
def test_other_registries_are_left_to_the_proxy(registry: str) -> None:
    assert found(cluster_image_repository=registry) == []
