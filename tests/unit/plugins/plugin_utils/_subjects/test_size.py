# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans and messages of large clusters grow in line with the hosts, and fit on a screen."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import report
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import pod_routes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import machine_needs
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import machine_checks, size
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster


def cloned_machines(count):
    machines = {f"w{number:04}": {"machine_id": "1" * 32} for number in range(count)}
    return [finding.problem for finding in machine_checks.check_distinct(machines)]


def refusals(count, change):
    cluster = SimulatedCluster(1, count)
    seen = {host: change(look) if host in cluster.workers else look for host, look in cluster.looks().items()}
    return site.make(cluster.wanted(), seen).refusals


@pytest.mark.parametrize(
    "problems",
    [
        cloned_machines,
        lambda count: refusals(count, lambda look: replace(look, node_name="same")),
        lambda count: refusals(count, lambda look: replace(look, address="10.0.2.15")),
        lambda count: refusals(count, lambda _look: None),
    ],
    ids=["machine ID", "node name", "address", "unreachable"],
)
def test_errors_of_all_hosts(problems):
    few, many = problems(50), problems(200)
    assert len(many) == 200
    assert sum(len(str(one)) for one in many) < 4.4 * sum(len(str(one)) for one in few)
    lines = report((), many)
    assert len(lines) <= 4
    assert all(f"[{many[0].code}]" in line and len(line) < 400 for line in lines)


def test_small_cluster_has_a_line_for_each_host_with_all_names():
    lines = report((), cloned_machines(8))
    assert [line.count("w000") for line in lines] == [8] * 8


def test_host_returns_few_of_its_missing_routes(monkeypatch):
    monkeypatch.setattr(pod_routes, "read_text", lambda _path: "".join(f"w{number}\n" for number in range(500)))
    assert pod_routes.missing() == ["w0", "w1", "w2", "497 more nodes"]


def test_plan_groups_equal_hosts_and_returns_each():
    def planned(count):
        cluster = SimulatedCluster(3, count)
        wanted, made = cluster.wanted(), cluster.plan()
        return site.text(wanted, made), len(json.dumps(site.result(wanted, cluster.looks(), made)))

    (text, large), (small_text, small) = planned(200), planned(50)
    rows = [line.split("  ")[1] for line in text.splitlines() if line.startswith("  ")]
    assert len(text.splitlines()) == len(small_text.splitlines())
    assert rows == ["cp1", "cp2, cp3", "w1 and 199 more"]
    assert 3 * small < large < 4.4 * small


@pytest.mark.parametrize(
    ("count", "ignored", "codes"), [(1000, [], []), (1001, [], ["TooManyHosts"]), (1001, ["TooManyHosts"], [])]
)
def test_largest_inventory(count, ignored, codes):
    groups = {"control_plane": ["cp1"], "workers": [f"w{one}" for one in range(1, count)], "load_balancers": ["cp1"]}
    # The other hosts have no variables: reading them would take long.
    variables = task_vars({"w1": {machine_needs.IGNORE_VARIABLE: ignored}})
    inventory = Inventory({**groups, "etcd": [], "scope": ["w1", "w2"]}, variables, Templar(None))
    assert [problem.code for problem in size.check(inventory)] == codes
