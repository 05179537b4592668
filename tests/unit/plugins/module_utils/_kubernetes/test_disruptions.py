# SPDX-License-Identifier: GPL-3.0-or-later
"""PodDisruptionBudgets that allow no eviction are found with the nodes of their pods."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import disruptions


def budget(expected: int, desired: int) -> dict[str, Any]:
    return {
        "metadata": {"namespace": "shop", "name": "cart"},
        "spec": {"selector": {"matchLabels": {"app": "cart"}}},
        "status": {"expectedPods": expected, "desiredHealthy": desired},
    }


def pod(node: str, owner: str = "ReplicaSet") -> dict[str, Any]:
    owners = {"ownerReferences": [{"kind": owner}]} if owner else {}
    return {"metadata": owners, "spec": {"nodeName": node} if node else {}}


class Api:
    def __init__(self, *budgets: dict[str, Any], pods: tuple[dict[str, Any], ...] = ()) -> None:
        self.budgets, self.pods = budgets, pods or (pod("w2"), pod("w1", owner=""), pod(""))

    def each(self, path):
        return self.budgets if path == disruptions.BUDGETS else self.get(path)["items"]

    def get(self, path: str) -> dict[str, Any]:
        assert path == "/api/v1/namespaces/shop/pods?labelSelector=app%3Dcart"
        return {"items": [*self.pods]}


@pytest.mark.parametrize(("expected", "desired", "blocks"), [(2, 2, True), (1, 1, True), (3, 2, False), (0, 0, False)])
def test_a_budget_blocks_drains_if_it_needs_all_its_pods(expected: int, desired: int, blocks: bool) -> None:
    found = disruptions.blocked(Api(budget(expected, desired)))  # type: ignore[arg-type]
    assert found == ({"shop/cart": ["w1", "w2"]} if blocks else {})


@pytest.mark.parametrize("owner", ["DaemonSet", "InstanceManager", "VirtualMachineInstance"])
def test_a_budget_blocks_no_drain_if_something_else_moves_its_pods(owner: str) -> None:
    api = Api(budget(1, 1), pods=(pod("w1", owner),))
    assert disruptions.blocked(api) == {"shop/cart": []}  # type: ignore[arg-type]


def test_a_cluster_without_budgets_blocks_nothing() -> None:
    assert disruptions.blocked(Api()) == {}  # type: ignore[arg-type]


def test_selectors_have_the_form_of_the_api() -> None:
    expressions = [
        {"key": "tier", "operator": "In", "values": ["a", "b"]},
        {"key": "zone", "operator": "NotIn", "values": ["x"]},
        {"key": "app", "operator": "Exists"},
        {"key": "old", "operator": "DoesNotExist"},
    ]
    selector = {"matchLabels": {"app": "cart"}, "matchExpressions": expressions}
    assert disruptions.selector_of(selector) == "app=cart,tier in (a,b),zone notin (x),app,!old"
