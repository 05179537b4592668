# SPDX-License-Identifier: GPL-3.0-or-later
"""One cause gives one line with an error. Its effects keep their status in health.json."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.host import STOPPED, Program
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import checks, formats, report
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State

from .test_checks import ENDPOINT, HOST, MEMBERS, NODES, NOW, PLANES, WANTED, state

NOT_READY = {"conditions": {"w1": {"Ready": "stopped posting"}}, "kubelets": {"w1": "connection refused"}}
NO_API = {"api_answers": False, "api_error": "connection refused"}
NO_LEADER = tuple(replace(member, healthy=False, error="etcdserver: no leader") for member in MEMBERS)
ONE_LOST = (*MEMBERS[:2], replace(MEMBERS[2], healthy=False, error="no answer"))


def stopped(program):
    return {"health": replace(HOST, programs={program: Program(STOPPED, "", [])})}


def without_processes(*programs):
    return {"health": replace(HOST, programs=dict.fromkeys(programs, Program("no process", "", [])))}


def without_endpoint(given):
    return State(given.wanted, {host: replace(seen, endpoint_answers=False) for host, seen in given.seen.items()})


def without_load_balancer():
    given = without_endpoint(state(w1={"health": replace(HOST, unprobed=f"GET https://{ENDPOINT}/api: refused")}))
    return State(replace(WANTED, load_balancers=frozenset({"lb1"})), {**given.seen, "lb1": None})


def health(given, waivers=None):
    return report.make(given, checks.run(given), "a", waivers or {}, NOW)


def main_lines(made):
    return [line for line in formats.lines(made["findings"]) if not line.startswith(" ")]


@pytest.mark.parametrize(
    ("given", "start"),
    [
        (without_endpoint(state(planes=NO_API)), "Error: cluster: API servers"),
        (
            without_endpoint(state(planes=NO_API, **dict.fromkeys(PLANES, stopped("kube-apiserver")))),
            "Error: cp1, cp2, cp3: kube-apiserver",
        ),
        (state(planes={**NO_API, "members": NO_LEADER}, cp2=stopped("kube-scheduler")), "Error: cluster: etcd"),
        (state(NOT_READY, w1=None), "Error: w1: connection"),
        (state(NOT_READY, w1=stopped("kubelet")), "Error: w1: kubelet"),
        (state(planes={"members": ONE_LOST}, cp3=without_processes("etcd", "kubelet")), "Error: cp3: kubelet"),
        (state(planes={"members": ONE_LOST}, cp3=None), "Error: cp3: connection"),
        (State(WANTED, dict.fromkeys(NODES)), "Error: cp1, cp2, cp3, w1: connection"),
        (without_load_balancer(), "Error: lb1: connection"),
        (state(planes={"cluster_health": None, "cluster_health_error": "timed out"}), "Unknown: cluster: "),
    ],
)
def test_one_cause_gives_one_line_and_no_effect_passes(given, start):
    made = health(given)
    (line,) = main_lines(made)
    assert line.startswith(start)
    assert sorted(one["status"] for one in made["findings"]) == sorted(one.status for one in checks.run(given))
    assert made["status"] in report.FAILS_ON["fail"]


def test_second_cause_keeps_its_line_and_a_waived_cause_hides_nothing():
    assert len(main_lines(health(state(planes=NO_API, w1=stopped("containerd"))))) == 2
    lines = main_lines(health(state(NOT_READY, w1=None), {"Unreachable": "it is away"}))
    assert any(line.startswith("Error: w1: node") for line in lines)


def test_wrong_endpoint_in_the_inventory_is_not_blamed_on_load_balancers():
    given = without_endpoint(state(planes={"settings": {"cluster": f"controlPlaneEndpoint: {ENDPOINT}"}}))
    lines = main_lines(health(State(replace(WANTED, endpoint="192.0.2.10:8443"), given.seen)))
    (error,) = (line for line in lines if line.startswith("Error"))
    assert f"The cluster uses {ENDPOINT}." in error
    assert sum("[StaleEndpoint]" in line for line in lines) == 1
