# SPDX-License-Identifier: GPL-3.0-or-later
"""The API and cluster DNS keep answering when any one host loses its power."""

from __future__ import annotations

import json
import statistics
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
from lookups import look_up
from release import has_coredns
from support import (
    CONTROL_PLANES,
    HOSTS,
    INVENTORY,
    NODES,
    WORKERS,
    api,
    eventually,
    host,
    lab,
    node_is_ready,
    playbook,
    succeed,
    variables,
)
from traffic import Writer

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.dns import PODS

PROMISED_SECONDS = 5


@pytest.fixture(scope="module", autouse=True)
def dns(cluster: None) -> None:
    """Skip the tests if the lab has no CoreDNS."""
    if not has_coredns():
        pytest.skip("this lab has no CoreDNS")


def places() -> list[str]:
    """The node of each pod of cluster DNS."""
    pods = api().get(PODS)["items"]
    return [pod["spec"]["nodeName"] for pod in pods if "deletionTimestamp" not in pod["metadata"]]


def test_no_node_has_more_than_half_of_the_dns_pods() -> None:
    found = places()
    assert len(found) > 1
    assert 2 * max(Counter(found).values()) <= len(found), found


def expect_answers_without(victim: str, seconds: int, config: pytest.Config) -> float:
    """Switch off a host, and check cluster DNS for this time. Return the longest gap of the API, in seconds."""
    is_node = victim in NODES
    client = next(name for name in WORKERS if name != victim)
    role = f"{victim}, with a pod of cluster DNS," if victim in places() else victim
    address = api().get("/api/v1/namespaces/kube-system/services/kube-dns")["spec"]["clusterIP"]
    # After a boot, a pod can be Ready before it answers.
    eventually(lambda: max(waited for _started, waited in look_up(client, address, 2)) < 1, "cluster DNS answers")
    try:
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
    finally:
        lab("power-on", victim)
        eventually(lambda: not is_node or node_is_ready(victim), f"{victim} is Ready after its boot")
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


def test_dns_answers_when_a_control_plane_with_one_of_its_pods_loses_its_power(pytestconfig: pytest.Config) -> None:
    """It does not check the API's gap, because `make test` runs other suites at the same time."""
    nodes = [node["metadata"] for node in api().get("/api/v1/nodes")["items"]]
    created = {node["name"]: node["creationTimestamp"] for node in nodes}
    victim = min(places(), key=lambda name: (name not in CONTROL_PLANES, created[name]))
    expect_answers_without(victim, 25, pytestconfig)


@pytest.mark.on_demand
class TestWithDefaultTimeouts:
    @pytest.fixture(scope="class", autouse=True)
    def default_timeouts(self) -> Iterator[None]:
        """The lab reports a dead node sooner than Kubernetes does by default, which is after 50 s from 1.32 on."""
        settings = {"controllerManager": {"extraArgs": {"node-monitor-grace-period": "50s"}}}
        settings = {**variables(INVENTORY)["cluster_configuration"], **settings}
        succeed(playbook("--extra-vars", json.dumps({"cluster_configuration": settings})))
        for name in CONTROL_PLANES:
            assert "node-monitor-grace-period=50s" in host(name).check_output("pgrep --list-full kube-controller")
        yield
        succeed(playbook())

    @pytest.mark.parametrize("name", HOSTS)
    def test_api_and_dns_answer_when_a_host_loses_its_power(self, name: str, pytestconfig: pytest.Config) -> None:
        # If the controller managers lose their leader, the 50 s begin 15 s later.
        seconds = 85 if name in NODES else 25
        assert expect_answers_without(name, seconds, pytestconfig) <= PROMISED_SECONDS


@pytest.mark.on_demand
def test_next_run_moves_no_pod() -> None:
    before = sorted(places())
    assert set(succeed(playbook()).changed.values()) == {0}
    assert sorted(places()) == before
