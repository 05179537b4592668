# SPDX-License-Identifier: GPL-3.0-or-later
"""The service of the network bridge keeps one route to each other node."""

from __future__ import annotations

import importlib.util
import json
import subprocess
from pathlib import Path
from types import ModuleType

import pytest

AGENT = Path(__file__).resolve().parents[2] / "roles" / "cni" / "files" / "bridge_network.py"
NODES = {
    "cp1": {"10.244.0.0/24": "192.0.2.11"},
    "w1": {"10.244.1.0/24": "192.0.2.21"},
    "w2": {"10.244.2.0/24": "192.0.2.22"},
}
ALL = {"10.244.1.0/24": "192.0.2.21", "10.244.2.0/24": "192.0.2.22"}


class Kernel:
    """The routes of protocol 98, by network, as ip(8) changes and shows them."""

    def __init__(self) -> None:
        self.routes: dict[str, str] = {}
        self.changes = 0

    def run(self, *argv: str) -> str:
        if "show" in argv:
            routes = [one for one in self.routes.items() if (":" in one[0]) == ("-6" in argv)]
            return json.dumps([{"dst": network, "gateway": gateway} for network, gateway in routes])
        self.changes += 1
        if argv[2] == "del":
            del self.routes[argv[3]]
        elif not argv[5].startswith(("192.0.2.", "2001:db8:")):
            raise subprocess.CalledProcessError(2, argv, stderr="Error: Nexthop has invalid gateway.\n")
        else:
            self.routes[argv[3]] = argv[5]
        return ""


@pytest.fixture
def agent(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> ModuleType:
    spec = importlib.util.spec_from_file_location("bridge_network", AGENT)
    assert spec and spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    monkeypatch.setattr(module, "CONFLIST", str(tmp_path / "10-bridge.conflist"))
    monkeypatch.setattr(module, "BRIDGE_PORTS", str(tmp_path / "brif"))
    return module


def test_removed_routes_are_restored_and_others_not_changed(agent: ModuleType, monkeypatch: pytest.MonkeyPatch) -> None:
    kernel = Kernel()
    monkeypatch.setattr(agent, "run", kernel.run)
    assert agent.follow("cp1", NODES) == []
    assert kernel.routes == ALL
    del kernel.routes["10.244.2.0/24"]
    kernel.changes = 0
    assert agent.follow("cp1", NODES) == []
    assert (kernel.routes, kernel.changes) == (ALL, 1)


def test_routes_follow_nodes_that_left_or_moved(agent: ModuleType, monkeypatch: pytest.MonkeyPatch) -> None:
    kernel = Kernel()
    monkeypatch.setattr(agent, "run", kernel.run)
    agent.follow("cp1", NODES)
    agent.follow("cp1", {"cp1": NODES["cp1"], "w2": {"10.244.2.0/24": "192.0.2.99"}})
    assert kernel.routes == {"10.244.2.0/24": "192.0.2.99"}


def test_unreachable_node_is_reported_and_other_routes_are_added(
    agent: ModuleType, monkeypatch: pytest.MonkeyPatch
) -> None:
    kernel = Kernel()
    monkeypatch.setattr(agent, "run", kernel.run)
    missing = agent.follow("cp1", {"w0": {"10.244.9.0/24": "10.0.2.15"}, **NODES})
    assert missing == ["w0: 10.244.9.0/24 via 10.0.2.15: Error: Nexthop has invalid gateway."]
    assert kernel.routes == ALL


def test_each_family_gets_its_routes_and_a_node_without_its_address_is_reported(agent, monkeypatch) -> None:
    def node(number, *addresses):
        spec = {"podCIDRs": [f"fd00:{number}::/64", f"10.244.{number}.0/24"]}
        status = {"addresses": [{"type": "InternalIP", "address": one} for one in addresses]}
        return agent.describe({"spec": spec, "status": status})

    kernel = Kernel()
    monkeypatch.setattr(agent, "run", kernel.run)
    nodes = {"a": node(1, "192.0.2.1"), "b": node(2, "192.0.2.2", "2001:db8::2"), "c": node(3, "192.0.2.3")}
    assert agent.follow("a", nodes) == ["c: fd00:3::/64: the node has no address of this IP family"]
    assert kernel.routes == {"fd00:2::/64": "2001:db8::2", "10.244.2.0/24": "192.0.2.2", "10.244.3.0/24": "192.0.2.3"}
    ipam = json.loads(Path(agent.CONFLIST).read_text())["plugins"][0]["ipam"]
    assert ipam["ranges"] == [[{"subnet": "fd00:1::/64"}], [{"subnet": "10.244.1.0/24"}]]
    assert ipam["routes"] == [{"dst": "::/0"}, {"dst": "0.0.0.0/0"}]
