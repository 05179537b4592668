# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration of HAProxy for variables of users, and the address that the role connects to.

tests/variants/test_load_balancer.py checks these configurations with HAProxy.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.role_variables import evaluator

GOLDEN = Path(__file__).parent / "fixtures" / "haproxy"
BACK_ENDS = {"cp2": "192.0.2.12", "cp1": "192.0.2.11"}
# By name: a user's variables, and where HAProxy is probed for them.
CASES: dict[str, tuple[dict[str, Any], str]] = {
    "ipv4": ({"cluster_control_plane_endpoint": "192.0.2.10:6443"}, "127.0.0.1:6443"),
    "ipv6": (
        {
            "cluster_control_plane_endpoint": "[2001:db8::10]:8443",
            "load_balancer_backends": {"cp1": "2001:db8::11", "cp2": "2001:db8::12"},
        },
        "[::1]:8443",
    ),
    "one_address": (
        {
            "cluster_control_plane_endpoint": "k8s.example.com:443",
            "cluster_load_balancer_port": 8443,
            "cluster_load_balancer_bind_address": "2001:db8::21",
            "load_balancer_idle_timeout": "1h",
        },
        "[2001:db8::21]:8443",
    ),
    "virtual_ip": (
        {
            "cluster_control_plane_endpoint": "192.0.2.10:6443",
            "cluster_virtual_ip": "192.0.2.10/24",
            "cluster_load_balancer_bind_address": "192.0.2.10",
        },
        "127.0.0.1:8405",
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_configuration_matches_its_fixture_and_is_probed_where_haproxy_listens(name: str) -> None:
    variables, probe = CASES[name]
    value = evaluator("load_balancer", **{"load_balancer_backends": BACK_ENDS, **variables})
    assert value("{{ __load_balancer_settings }}") == (GOLDEN / f"{name}.cfg").read_text()
    assert value("{{ load_balancer_probe }}") == probe


@pytest.mark.parametrize(
    ("variables", "address"),
    [
        ({"cluster_virtual_ip": "2001:db8::10"}, "::"),
        ({"cluster_service_subnet": "fd00:96::/108,10.96.0.0/12"}, "::"),
        ({"cluster_service_subnet": "10.96.0.0/12,fd00:96::/108"}, "*"),
    ],
)
def test_endpoint_with_a_name_is_served_in_the_family_of_the_cluster(variables, address) -> None:
    value = evaluator("load_balancer", cluster_control_plane_endpoint="k8s.example.com:6443", **variables)
    assert value("{{ load_balancer_bind_address }}") == address


def test_socket_is_in_a_folder_that_the_package_of_red_hat_has() -> None:
    value = evaluator("load_balancer", __load_balancer_installed={"package_manager": "dnf"})
    assert value("{{ __load_balancer_socket }}") == "/var/lib/haproxy/admin.sock"
