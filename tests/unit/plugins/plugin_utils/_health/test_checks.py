# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of the health report. tests/operations/test_1_health.py breaks a real cluster."""

from __future__ import annotations

import datetime
from dataclasses import asdict, replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.cluster import Cluster
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.components import Pod
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.host import Host, Program
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.phases import INIT_PHASES
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import checks, report
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._plan.state import EtcdLook, Observation, Wanted

PLANES = ("cp1", "cp2", "cp3")
ENDPOINT = "192.0.2.10:6443"
WANTED = Wanted(Version(34, 3), ENDPOINT, frozenset(PLANES), workers=frozenset({"w1"}))
NODES = {name: {"ready": True, "control_plane": name in PLANES, "kubelet": "v1.34.3"} for name in (*PLANES, "w1")}
MEMBERS = tuple(Member(name, name, (name,), (name,), learner=False, healthy=True) for name in PLANES)
PROBES = {"service": {"10.96.0.1": ""}, "dns": {"10.96.0.10": ""}, "pod": {"10.244.0.2 on cp1": ""}}
HOST = Host({"kubelet": Program("", "", [])}, {"kubelet.conf": f"https://{ENDPOINT}"}, [], [], PROBES, "")
CLUSTER = Cluster({}, [], [], [], dict.fromkeys(NODES, ""), {}, [], "", [], [])
PROXY = Pod("kube-system/kube-proxy-a", "w1", False, True, "", "", 0, None)
HOOK = {"name": "a.example.com", "configuration": "c", "service": "a/b", "rejects": True, "pods": True}
BUDGET = {"name": "shop/db", "nodes": ["w1"], "others": {"db-1": "CrashLoopBackOff"}, "stuck": True}
NOW = datetime.datetime(2030, 1, 2, tzinfo=datetime.timezone.utc)


def state(cluster=None, planes=None, **hosts):
    """A healthy cluster with changes: of what its API shows, of all control planes, and of single hosts."""
    shown = {
        "api_answers": True,
        "nodes": NODES,
        "members": MEMBERS,
        "init_phases": frozenset(INIT_PHASES),
        "dns": {"pods": 2, "ready": ["cp1", "w1"], "starting": {}},
        "versions": {"control_planes": dict.fromkeys(PLANES, "1.34.3")},
        "settings": {"cluster": "kubernetesVersion: v1.34.3"},
        "control_plane": {"arguments": {}, "mounts": {}, "patched": {}, "names": []},
        "cluster_health": replace(CLUSTER, **cluster or {}),
        **(planes or {}),
    }
    common = {"health": HOST, "endpoint_answers": True, "machine": {"time": 0.0}}
    seen = {name: Observation(name, name, **common, **(shown if name in PLANES else {})) for name in NODES}
    return State(WANTED, seen | {name: one and replace(seen[name], **one) for name, one in hosts.items()})


def found(given):
    return {(one.status, one.problem.host, one.problem.code) for one in checks.run(given) if one.status != "pass"}


def test_healthy_cluster_passes_every_check():
    assert found(state()) == set()
    assert len(checks.run(state())) >= len(checks.ALL)


def test_without_any_answer_nothing_that_needs_one_passes():
    given = State(WANTED, dict.fromkeys(NODES))
    assert {one.problem.code for one in checks.run(given) if one.status == "pass"} == set()
    assert report.make(given, checks.run(given), "a", {}, NOW)["status"] == "fail"


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        (state({"without_leader": ["kube-scheduler"]}), "fail cluster NoLeader"),
        (state({"conditions": {"w1": {"Ready": "stopped posting"}}}), "fail w1 NodeNotReady"),
        (state({"conditions": {"w1": {"DiskPressure": "full"}}}), "fail w1 NodeCondition"),
        (state({"pods": [replace(PROXY, reason="CrashLoopBackOff")]}), "fail w1 ComponentDown"),
        (state({"pods": [replace(PROXY, restarts=9, crashed_seconds=30.0)]}), "warn w1 ComponentRestarts"),
        (state({"pods": [replace(PROXY, restarts=9, crashed_seconds=86400.0)]}), ""),
        (state({"pod_error": "500 failed calling webhook"}), "fail cluster PodCreation"),
        (state({"webhooks": [HOOK], "pod_error": 'webhook "a.example.com"'}), "fail cluster AdmissionWebhook"),
        (state({"webhooks": [{**HOOK, "rejects": False, "pods": False}]}), "warn cluster AdmissionWebhook"),
        (state({"budgets": [BUDGET]}), "warn cluster PodDisruptionBudget"),
        (state({"requests": ["csr-a"]}), "warn cluster CertificateRequests"),
        (state({"kubelets": {"w1": "tls: internal error"}}), "fail w1 KubeletUnreachable"),
        (state(planes={"dns": {"pods": 0, "ready": []}}), "fail cluster ClusterDNSNotReady"),
        (state(planes={"servers": {"kube-system/kube-proxy": "https://old:6443"}}), "warn cluster StaleEndpoint"),
        (state(planes={"nodes": {**NODES, "w1": {**NODES["w1"], "kubelet": "v1.35.0"}}}), "fail w1 VersionSkew"),
        (state(planes={"members": MEMBERS[:2]}), "warn cluster EtcdVoters"),
        (state(planes={"members": (*MEMBERS[:2], replace(MEMBERS[2], file_bytes=2 * 10**9))}), "warn cp3 EtcdQuota"),
        (state(w1={"health": replace(HOST, programs={"etcd": Program("", "", ["v"])})}), "warn w1 ProcessDiffers"),
        (state(w1={"health": replace(HOST, probes={}, unprobed="401")}), "unknown w1 NoAPIServer"),
        (state(w1={"endpoint_answers": False}), "fail w1 EndpointUnreachable"),
        (state(w1=None), "unknown w1 Unreachable"),
        (state(w1=None, cp1={"health": replace(HOST, probes={"pod": {"a on w1": "lost"}})}), "unknown w1 Unreachable"),
        (state(planes={"init_phases": frozenset(INIT_PHASES[:-1])}), "warn cluster MissingKubeProxy"),
        (state(cp1={"api_answers": False, "api_error": "/etc/kubernetes/admin.conf: empty"}), "fail cp1 NoKubeconfig"),
        (state(cp2={"etcd": EtcdLook(flags={"name": "cp2"}, folder="/disk2")}), "warn cp2 ChangedByHand"),
        (state(cp2={"etcd": EtcdLook(flags={"log-level": "warn"}, folder="/d", patched=("log-level", "/d"))}), ""),
    ],
)
def test_each_fault_has_one_finding(given, expected):
    assert found(given) == ({tuple(expected.split())} if expected else set())


def test_drains_are_refused_unless_the_run_continues_an_interrupted_one():
    broken = {"webhooks": [HOOK], "budgets": [BUDGET]}
    assert [one.fatal for one in checks.before_drains(state(broken), {"w1"})] == [True, True]
    assert [one.problem.code for one in checks.before_drains(state(broken), {"cp1"})] == ["AdmissionWebhook"]
    assert checks.before_drains(state(broken), set()) == []
    drained = {"nodes": {**NODES, "cp1": {**NODES["cp1"], "drained": True}}}
    assert [one.fatal for one in checks.before_drains(state(broken, drained), {"w1"})] == [False, False]


def test_waived_finding_stays_in_the_report_and_changes_no_status():
    given = state({"conditions": {"w1": {"Ready": ""}}})
    made = report.make(given, checks.run(given), "a", {}, NOW)
    assert (made["status"], [host["name"] for host in made["hosts"] if host["status"] == "fail"]) == ("fail", ["w1"])
    waived = report.make(given, checks.run(given), "a", {"NodeNotReady": "in repair"}, NOW)
    assert {waived["status"], *(host["status"] for host in waived["hosts"])} == {"pass"}
    assert (waived["findings"][0]["status"], waived["findings"][0]["waived"]) == ("fail", "in repair")
    assert [one.subject for one in report.wrong_waivers({"A": " ", "B": True, "C": "why"})] == [
        "health_waivers.A",
        "health_waivers.B",
    ]


@pytest.mark.parametrize(("days", "status"), [(None, "warn"), (0.5, "pass"), (8.0, "warn")])
def test_old_snapshots_cause_a_warning(days, status):
    assert report.snapshot("/srv", days).status == status


def test_missing_key_of_an_observation_is_an_error():
    values = asdict(CLUSTER)
    del values["webhooks"]
    with pytest.raises(TypeError, match="webhooks"):
        Cluster.from_dict(values)
