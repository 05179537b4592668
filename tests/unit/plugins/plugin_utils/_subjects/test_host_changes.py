# SPDX-License-Identifier: GPL-3.0-or-later
"""A host that changed after it joined is reported with what restores its node."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.machine_needs import Needs
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import conflicts
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook, Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import host_changes

OLD, NEW = "192.0.2.11", "192.0.2.51"


def look(address: str = OLD, *, node: bool = True, **machine: Any) -> Observation:
    flags = f'KUBELET_KUBEADM_ARGS="--node-ip={OLD},2001:db8::11 --v=2"\n'
    machine = {"addresses": [address], **machine}
    return Observation("h", address, machine=machine, has_run=node, identity="h", kubelet={"flags": flags})


def found(seen: dict[str, Observation | None], **kubelet: Any) -> list[tuple[str, str, str]]:
    needs = Needs.of({"cluster_kubelet_configuration": kubelet}, external_etcd=False)
    wanted = Wanted(versions.parse("1.36.2"), "lb:6443", frozenset({"cp1"}), workers=frozenset({"w1"}), needs=needs)
    return [(problem.host, problem.code, problem.found) for problem in host_changes.check(wanted, seen)]


def test_unchanged_hosts_have_no_problem() -> None:
    assert found({"cp1": look(swap=[]), "w1": look(), "w2": None}) == []


def test_swap_on_a_node_is_reported_unless_its_kubelet_accepts_it() -> None:
    seen = {"w1": look(swap=["/dev/sda2"]), "new": look(swap=["/dev/sda2"], node=False)}
    assert found(seen) == [("w1", "Swap", "/dev/sda2")]
    assert found(seen, failSwapOn=False) == []


def test_swap_on_an_etcd_host_is_reported() -> None:
    etcd = Observation("e", OLD, machine={"swap": ["/swapfile"]}, etcd=EtcdLook(flags={"name": "e"}))
    assert found({"etcd1": etcd}) == [("etcd1", "Swap", "/swapfile")]


@pytest.mark.parametrize(
    ("services", "flags", "stops"),
    [
        ([], {}, True),
        (["systemd-resolved"], {}, False),
        ([], {"flags": "--resolv-conf=/etc/resolv.conf"}, False),
        ([], {"names": ["config", "resolv-conf"]}, False),
    ],
)
def test_kubelet_needs_the_resolver_with_which_it_joined(
    services: list[str], flags: dict[str, Any], stops: bool
) -> None:
    kubelet = {"configuration": "resolvConf: /run/systemd/resolve/resolv.conf\n", **flags}
    seen = Observation("h", OLD, machine={"services": services}, has_run=True, kubelet=kubelet)
    assert found({"w1": seen}) == [("w1", "Resolver", "not running")] * stops


def test_only_a_control_plane_needs_its_old_address() -> None:
    assert found({"cp1": look(NEW), "w1": look(NEW)}) == [("cp1", "ChangedAddress", NEW)]


@pytest.mark.parametrize(
    ("name", "flags", "names", "changed"),
    [
        ("new", "", [], True),
        ("H", "", [], False),
        ("new", "--hostname-override=h", [], False),
        ("new", "", ["hostname-override"], False),
    ],
)
def test_new_host_name_is_reported_although_the_inventory_has_the_former_one(
    name: str, flags: str, names: list[str], changed: bool
) -> None:
    kubelet = {"flags": flags, "names": names}
    seen = Observation("h", OLD, machine={"hostname": name}, has_run=True, identity="h", kubelet=kubelet)
    assert found({"w1": seen}) == [("w1", "ChangedHostname", "new")] * changed


@pytest.mark.parametrize(("peer", "lost"), [(OLD, True), (NEW, False), ("etcd1.example.com", False)])
def test_etcd_host_needs_its_old_address(peer: str, lost: bool) -> None:
    wanted = Wanted(versions.parse("1.36.2"), "lb:6443", frozenset({"cp1"}), etcd=frozenset({"etcd1"}))
    etcd = EtcdLook(flags={"initial-advertise-peer-urls": f"https://{peer}:2380"})
    seen = Observation("e", NEW, machine={"addresses": [NEW]}, etcd=etcd)
    assert [problem.code for problem in host_changes.check(wanted, {"etcd1": seen})] == ["ChangedAddress"] * lost


@pytest.mark.parametrize(("address", "restores"), [(OLD, True), ("192.0.2.99", False)])
def test_advice_for_an_address_in_the_inventory_that_the_host_lost(address: str, restores: bool) -> None:
    """Another cluster_node_address does not restore a control plane. It only corrects a typing error."""
    wanted = Wanted(versions.parse("1.36.2"), "lb:6443", frozenset({"cp1"}))
    seen = Observation(
        "h", address, identity="h", machine={"addresses": [NEW if restores else OLD]}, kubelet=look().kubelet
    )
    (problem,) = conflicts.wrong_addresses(wanted, {"cp1": seen})
    assert ("reserve the old address" in problem.action) is restores


def test_changes_since_the_last_run_are_listed_with_programs_and_services_first() -> None:
    wanted = Wanted(versions.parse("1.36.2"), "lb:6443", frozenset({"cp1", "cp2"}), workers=frozenset({"w1"}))
    differences = ["/etc/containerd/config.toml", "/usr/bin/containerd", "cluster_name", "containerd.service"]
    changed = Observation("h", OLD, preparation={"differences": differences})
    (problem,) = host_changes.since_last_run(wanted, {"cp1": changed, "cp2": look(), "w1": changed})
    assert (problem.host, problem.code) == ("cp1", "ChangedHost")
    assert problem.found == "/usr/bin/containerd, containerd.service, /etc/containerd/config.toml"


def test_firewall_that_blocks_etcd_can_be_why_no_api_server_answers() -> None:
    names = frozenset({"cp1", "cp2", "cp3"})
    wanted = Wanted(versions.parse("1.36.2"), "lb:6443", names)
    seen = {"cp1": look(services=["ufw"], blocked=["2380/tcp"]), "cp2": look(blocked=[]), "cp3": None}
    (problem,) = host_changes.since_last_run(wanted, seen)
    assert (problem.host, problem.found, problem.code) == ("cp1", "2380/tcp blocked", "Firewalld")
    assert "`ufw allow 2380/tcp`" in problem.action
