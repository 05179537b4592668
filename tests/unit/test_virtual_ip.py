# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration of keepalived and kube-vip for variables of users.

tests/virtual_ip runs keepalived with it, and tests/variants/test_kube_vip.py runs kube-vip.
"""

from __future__ import annotations

import functools
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import kube_vip_manifest, virtual_ip_probe
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.role_variables import evaluator

GOLDEN = Path(__file__).parent / "fixtures" / "keepalived"
PODS = Path(__file__).parent / "fixtures" / "kube_vip"
HOSTS = {
    "lb2": {"interface": "eth1", "address": "192.0.2.12"},
    "lb1": {"interface": "eth0", "address": "192.0.2.11"},
    "lb3": {"interface": "", "address": "192.0.2.13"},
}
# By name: a user's variables.
CASES: dict[str, dict[str, Any]] = {
    "three": {"virtual_ip_advert_seconds": 1},
    "password": {"cluster_virtual_ip_password": "s3cret", "cluster_load_balancer_monitor_port": 9000},
    "alone": {"virtual_ip_hosts": {"lb1": HOSTS["lb1"]}, "virtual_ip_address": "192.0.2.10/24"},
    "first": {
        "virtual_ip_kubeconfig": "/etc/kubernetes/super-admin.conf",
        "virtual_ip_image": "mirror.example.com/vip:1",
    },
    "ipv6": {
        "virtual_ip_address": "2001:db8::10/128",
        "virtual_ip_hosts": {
            "lb1": {"interface": "eth0", "address": "2001:db8::11"},
            "lb2": {"interface": "eth0", "address": "2001:db8::12"},
        },
    },
    "shuffled": {"virtual_ip_advert_seconds": 1, "virtual_ip_hosts": dict(reversed(list(HOSTS.items())))},
    "other_password": {"cluster_virtual_ip_password": "other", "cluster_load_balancer_monitor_port": 9000},
}


@dataclass(frozen=True)
class Rendered:
    """What the role writes for a case: keepalived's configuration, the name of its process, and kube-vip's pod."""

    configuration: str
    process: str
    pod: str


@functools.cache
def render(name: str) -> Rendered:
    variables = {
        "inventory_hostname": "lb1",
        "virtual_ip_hosts": HOSTS,
        "virtual_ip_address": "192.0.2.10/32",
        "virtual_ip_router_id": 10,
        "cluster_control_plane_endpoint": "192.0.2.10:6443",
        "__virtual_ip_running": {"times": {"vip_leaseduration": 10, "vip_renewdeadline": 7}},  # as in release 1.1
        **CASES[name],
    }
    value = evaluator("virtual_ip", **variables)
    names = ("__virtual_ip_settings", "__virtual_ip_process", "__virtual_ip_pod")
    return Rendered(*(value(f"{{{{ {variable} }}}}") for variable in names))


@pytest.mark.parametrize("name", sorted(path.stem for path in GOLDEN.glob("*.conf")))
def test_configuration_matches_its_fixture(name: str) -> None:
    assert render(name).configuration == (GOLDEN / f"{name}.conf").read_text()


def test_order_of_hosts_does_not_matter() -> None:
    assert render("shuffled").configuration == render("three").configuration


def test_name_of_the_process_depends_on_the_settings_but_not_on_the_password() -> None:
    names = {name: render(name).process for name in CASES}
    for name, process in names.items():
        assert f"vrrp_process_name {process}\n" in render(name).configuration
        assert len(process) == 15
    assert len({names[name] for name in ("three", "password", "alone", "ipv6")}) == 4
    assert names["password"] == names["other_password"]


@pytest.mark.parametrize("name", CASES)
def test_password_is_not_in_the_configuration(name: str) -> None:
    text = render(name).configuration
    assert "s3cret" not in text
    assert ("include " in text) == ("password" in name)


@pytest.mark.parametrize("name", ["first", "ipv6", "three"])
def test_pod_matches_its_fixture(name: str) -> None:
    assert render(name).pod == (PODS / f"{name}.pod").read_text()


@pytest.mark.parametrize("name", CASES)
def test_probe_recognizes_the_pod(name: str) -> None:
    text = render(name).pod
    address = CASES[name].get("virtual_ip_address", "192.0.2.10/32").split("/")[0]
    assert virtual_ip_probe.is_in_pod(text, address)
    assert not virtual_ip_probe.is_in_pod(text, "192.0.2.1")


@pytest.mark.parametrize("name", CASES)
def test_probe_recognizes_the_configuration(name: str) -> None:
    text = render(name).configuration
    address = CASES[name].get("virtual_ip_address", "192.0.2.10/32").split("/")[0]
    assert virtual_ip_probe.is_configured(text, address, 10)
    assert not virtual_ip_probe.is_configured(text, address, 1)


def test_kube_vip_keeps_its_lease_until_an_upgrade():
    pod = render("three").pod
    assert kube_vip_manifest.upgraded(pod, kube_vip_manifest.image(pod), default_times=False) == pod
    assert kube_vip_manifest.times(pod) == {"vip_leaseduration": 10, "vip_renewdeadline": 7}
    upgraded = kube_vip_manifest.upgraded(pod, "mirror.example.com/kube-vip:v2", default_times=True)
    assert kube_vip_manifest.image(upgraded) == "mirror.example.com/kube-vip:v2"
    assert kube_vip_manifest.times(upgraded) == kube_vip_manifest.TIMES


def test_upgrade_leaves_the_kube_vip_of_another_installer():
    foreign = render("three").pod.partition("\n")[2]
    assert kube_vip_manifest.upgraded(foreign, "kube-vip:v2", default_times=True) == foreign
