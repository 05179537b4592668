# SPDX-License-Identifier: GPL-3.0-or-later
"""The real playbook on hosts that answer from files, as in ``make bench BENCH=hosts``."""

from __future__ import annotations

import json
import shutil
from unittest import mock

import simulation
from support import playbook

from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import observations, simulated_cluster

GROUPS = """
- import_playbook: kubeadm.ha.plan
- hosts: localhost
  gather_facts: false
  tasks:
    - debug: {msg: "{{ groups.all | length }} hosts, {{ groups.plan_network | unique | length }} in the group"}
"""


def inventory(folder, count):
    cluster = simulated_cluster.SimulatedCluster(1, 1, version=simulated_cluster.versions.parse("1.34.3")).converge()
    with mock.patch.object(simulated_cluster, "observation", observations.complete):
        recorded = {"control_plane": cluster.look("cp1"), "workers": cluster.look("w1")}
    recorded["control_plane"]["api"]["labels"] = json.dumps({name: {"metadata": {}} for name in cluster.nodes})
    variables = {
        "cluster_kubernetes_version": "1.34.3",
        "cluster_control_plane_endpoint": simulated_cluster.ENDPOINT,
        "cluster_install_method": "existing",
    }
    return simulation.simulate(folder, count, recorded, variables)


def run(folder, hosts, *argv):
    book = folder / "groups.yml"
    book.write_text(GROUPS)
    return playbook(
        *argv, inventory=hosts, book=str(book), env=simulation.ENVIRONMENT, log=folder / "log", searched=False
    )


def test_plan_of_a_large_cluster_is_short_and_makes_the_groups(tmp_path):
    hosts = inventory(tmp_path, 24)
    # Only a dynamic inventory can have such a name.
    listed = json.loads((hosts / "hosts.json").read_text())["all"]["children"]
    listed["workers"]["hosts"]["node:21"] = listed["workers"]["hosts"].pop("node21")
    answer = {group: {**one, "hosts": [*one["hosts"]]} for group, one in listed.items()}
    of_hosts = {name: {**own, "ansible_host": "a"} for one in listed.values() for name, own in one["hosts"].items()}
    (hosts / "hosts.json").unlink()
    (hosts / "dynamic").write_text(f"#!/bin/sh\necho '{json.dumps(answer | {'_meta': {'hostvars': of_hosts}})}'\n")
    (hosts / "dynamic").chmod(0o700)
    done = run(tmp_path, hosts)
    assert "24 hosts, 24 in the group" in done.output
    assert "node1 and 20 more  already joined" in done.output
    assert "prepares it again" not in done.output


def test_too_many_hosts_are_refused_before_any_is_asked(tmp_path):
    hosts = inventory(tmp_path, 1001)
    shutil.rmtree(tmp_path / "answers")  # a host that is asked would be unreachable
    done = run(tmp_path, hosts)
    assert "found 1,001 hosts, expected at most 1,000 [TooManyHosts]" in done.output
    assert "no answer for" not in done.output
