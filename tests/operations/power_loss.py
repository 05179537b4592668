# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the API and cluster DNS while a host loses its power."""

from __future__ import annotations

import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from lookups import look_up
from support import NODES, WORKERS, api, eventually, lab, node_is_ready
from traffic import Writer

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import is_ready
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.dns import PODS

PROMISED_SECONDS = 5


def places() -> list[str]:
    """The node of each pod of cluster DNS."""
    pods = api().get(PODS)["items"]
    return [pod["spec"]["nodeName"] for pod in pods if "deletionTimestamp" not in pod["metadata"]]


def give_dns_pod(node: str) -> None:
    """Move a pod of cluster DNS to this node, unless it has one."""
    before = places()
    if node in before:
        return

    def cordon_others(value: bool | None) -> None:
        change = {"spec": {"unschedulable": value}}
        for name in set(NODES) - {node}:
            api().request("PATCH", f"/api/v1/nodes/{name}", change, "application/merge-patch+json")

    def has_moved() -> bool:
        pods = api().get(PODS)["items"]
        return len(pods) == len(before) and all(map(is_ready, pods)) and node in (p["spec"]["nodeName"] for p in pods)

    try:
        cordon_others(True)
        api().delete(f"/api/v1/namespaces/kube-system/pods/{api().get(PODS)['items'][0]['metadata']['name']}")
        eventually(has_moved, f"{node} has a pod of cluster DNS")
    finally:
        cordon_others(None)


def expect_answers_without(victim: str, seconds: int, config: pytest.Config) -> float:
    """Switch off a host for good, and check cluster DNS for this time. Return the longest gap of the API."""
    is_node = victim in NODES
    client = next(name for name in WORKERS if name != victim)
    role = f"{victim}, with a pod of cluster DNS," if victim in places() else victim
    address = api().get("/api/v1/namespaces/kube-system/services/kube-dns")["spec"]["clusterIP"]
    # After a boot, a pod can be Ready before it answers.
    eventually(lambda: max(waited for _started, waited in look_up(client, address, 2)) < 1, "cluster DNS answers")
    with Writer("dns") as writer, ThreadPoolExecutor(1) as pool:
        pending = pool.submit(look_up, client, address, 5 + seconds)
        time.sleep(5)
        off = time.time()
        lab("power-off", victim)
        # Queries can get lost until the dead node is not Ready.
        eventually(lambda: pending.done() or (is_node and not node_is_ready(victim)), "the lookups end", 300)
        end = max(time.time(), off + 25)  # the share of a few lookups would vary too much
        lookups = pending.result()
        writer.goes_on()
    before = [waited for started, waited in lookups if started < off - 1]
    waits = [waited for started, waited in lookups if off <= started <= end]
    after = [waited for started, waited in lookups if started > end + PROMISED_SECONDS]
    in_time = sum(waited <= PROMISED_SECONDS for waited in waits) / len(waits)
    with config.pluginmanager.getplugin("capturemanager").global_and_fixture_disabled():
        print(
            f"\n{role} lost its power: the longest gap of the API was {writer.longest_gap:.1f} s. "
            f"Of {len(waits)} DNS lookups in {end - off:.0f} s, {in_time:.1%} had their answer within "
            f"{PROMISED_SECONDS} s; median {statistics.median(waits):.3f} s, longest {max(waits):.1f} s. "
            f"The longest of {len(after)} later ones took {max(after, default=0):.1f} s"
        )
    assert before
    assert max(before) < 1
    # With two pods, half of the queries reach the dead one until it is no endpoint. So 31 of 32 lookups succeed within
    # five queries. With all pods on the dead host, none would.
    assert in_time >= 0.9
    return writer.longest_gap
