# SPDX-License-Identifier: GPL-3.0-or-later
"""Batches, zones, early ends and open hooks."""

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import drain_order
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details, Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation

WORKERS = ("w1", "w2", "w3", "w4")
HOSTS = ("cp1", *WORKERS, "lb1", "lb2")


def decide(hosts=HOSTS, batch="1", most="", scope=HOSTS, **changes):
    nodes = {name: {"ready": True, **changes.get(name, {})} for name in ("cp1", *WORKERS)}
    seen = {name: Observation(name, "", virtual_ip={"has_address": name == "lb1"}) for name in HOSTS}
    seen["cp1"] = replace(seen["cp1"], api_answers=True, nodes=nodes)
    groups = {"workers": frozenset(WORKERS), "load_balancers": frozenset({"lb1", "lb2"}), "scope": frozenset(scope)}
    groups["details"] = Details(nodes={name: {"labels": one.get("labels", {})} for name, one in changes.items()})
    return drain_order.decide(State(Wanted(Version(34, 0), "", frozenset({"cp1"}), **groups), seen), hosts, batch, most)


@pytest.mark.parametrize("batch", ["3", "100%"])
def test_batch_ends_with_its_zone_and_the_holder_of_the_address_is_last(batch):
    made = decide(batch=batch, w1={"zone": "b"}, w2={"zone": "a"}, w3={"labels": {"topology.kubernetes.io/zone": "b"}})
    assert [*made.batches.values()] == [[["cp1"]], [["w4"], ["w2"], ["w1", "w3"]], [["lb2"], ["lb1"]]]


def test_run_ends_within_a_batch():
    made = decide(WORKERS, "2", "3")
    assert (made.batches["workers"], made.later) == ([["w1", "w2"], ["w3"]], ["w4"])


@pytest.mark.parametrize(
    ("hosts", "node", "first", "repeated", "begun"),
    [
        (WORKERS, {"hook": "reboot:before_drain"}, "w3", None, []),
        (WORKERS, {"hook": "upgrade:after_node", "drained": True}, "w3", None, ["w3"]),
        (WORKERS, {"hook": "upgrade:after_node", "ready": False}, "w3", None, ["w3"]),
        (WORKERS, {"hook": "reboot:after_node"}, "w1", ["after_node"], []),
        (["w4"], {"hook": "reboot:after_node", "drained": True}, "w4", ["after_node"], []),
        (["w4"], {"drained": True}, "w4", [], []),
        (HOSTS, {"hook": "reboot:before_drain"}, "w3", ["before_drain", "after_node"], []),
    ],
)
def test_open_hook_comes_before_any_other_node(hosts, node, first, repeated, begun):
    made = decide(hosts, w3=node)
    assert (made.batches["workers"][0], made.resumed.get("w3", {}).get("hooks"), made.begun) == (
        [first],
        repeated,
        begun,
    )


@pytest.mark.parametrize(("hook", "scope"), [("reboot:after_node", ["w1"]), ("remove_node:after_node", HOSTS)])
def test_hook_that_this_run_may_not_repeat_stops_it(hook, scope):
    made = decide(["w1"], scope=scope, w3={"hook": hook})
    assert ([one.code for one in made.refusals], made.resumed) == (["OpenHook"], {})
