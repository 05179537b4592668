# SPDX-License-Identifier: GPL-3.0-or-later
"""A probe that succeeds only after a failure, from the request on a host to the warning in the report."""

from __future__ import annotations

import contextlib
import datetime
import itertools
import socket
import threading

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import repeated
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed, verified_context
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import facts
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import cluster, probes
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client, kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import probe_traffic, temporary
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import advice
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import attempts, checks, report
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import https_server, observations

WANTED = Wanted(Version(34, 3), "192.0.2.10:6443", frozenset({"cp1"}), workers=frozenset({"w1"}))
NOW = datetime.datetime(2030, 1, 2, tzinfo=datetime.timezone.utc)
OK = (200, {})
LOST_ETCD = (403, "rpc error: code = Unavailable")
LATE = ["DNS at 10.96.0.10", "timed out"]


@pytest.fixture(autouse=True)
def empty_record(monkeypatch):
    monkeypatch.setattr(repeated, "_first_errors", {})


@pytest.fixture
def serve(ca, tmp_path):
    """Starts a server that cuts its first connections and repeats its last answer, and returns a client of it."""

    def start(*answers, cuts=0):
        given, taken = itertools.chain(answers, itertools.repeat(answers[-1])), itertools.count()
        serving = https_server.serve(lambda _request: next(given), ca, tmp_path, cuts=lambda: next(taken) < cuts)
        admin = ca.issue("kubernetes-admin")
        config = kubeconfig.Kubeconfig(stack.enter_context(serving).url, ca.pem, admin.pem, admin.key_pem)
        return client.KubeApi(config, 60)

    with contextlib.ExitStack() as stack:
        yield start


def errors():
    return [error for _target, error in repeated.noted()]


def state(**hosts):
    seen = {
        host: Observation(f"node-{host}", host, machine={"time": 0.0}, repeated=tuple(noted))
        for host, noted in hosts.items()
    }
    return State(WANTED, seen)


@pytest.mark.parametrize(
    ("answers", "is_noted"),
    [
        ([OK], False),
        ([(500, "first"), (500, "second"), OK], True),
        ([(500, "first")] * 4 + [OK], True),
        ([(500, "first"), (404, "absent")], True),
        ([(500, "first"), (403, "forbidden")], False),
        ([(500, "first")], False),
    ],
)
def test_read(serve, answers, is_noted):
    api = serve(*answers)
    with contextlib.suppress(RequestFailed):
        api.find("/pods")
    assert repeated.noted() == [[f"GET {api.server}/pods", "500 first"]] * is_noted


@pytest.mark.parametrize(
    ("last", "is_noted"), [(OK, True), ((403, "exceeded quota"), True), (LOST_ETCD, False), ((500, "webhook"), False)]
)
def test_dry_run(serve, last, is_noted):
    cluster._admit(serve(LOST_ETCD, last), "default")
    assert errors() == [f"403 {LOST_ETCD[1]}"] * is_noted


@pytest.mark.parametrize("cuts", [0, 1, 2])
@pytest.mark.parametrize("target", ["kubelet", "endpoint", "etcd"])
def test_probes_with_two_attempts(serve, ca, target, cuts):
    api = serve(OK, cuts=cuts + (target == "endpoint"))  # that probe begins with a plain connection
    if target == "kubelet":
        cluster._ask_kubelet(api, "w1")
    elif target == "endpoint":
        facts._endpoint(api.server.removeprefix("https://"), 30)
    else:
        etcd._status((api.server, api.server), verified_context(ca.pem), 30)
    assert [api.server in noted for noted, _error in repeated.noted()] == [True] * (cuts == 1)


def test_write_for_a_probe_pod(serve):
    temporary.Group(serve((503, "starting"), OK)).start(0, "w1", {})
    assert errors() == ["503 starting"]


def test_wait_for_the_end_of_probe_pods_is_no_failure(serve):
    assert temporary.Group(serve(OK, (200, {"items": [{"kind": "Pod"}]}), OK)).end() == []
    assert errors() == []


@pytest.mark.parametrize(("refusals", "count"), [(0, 0), (1, 1), (3, 0)])
def test_connection(monkeypatch, refusals, count):
    taken, create_connection = itertools.count(), socket.create_connection

    def connect(*arguments):
        if next(taken) == refusals:
            server.listen()
        return create_connection(*arguments)

    monkeypatch.setattr(socket, "create_connection", connect)
    with socket.socket() as server:
        server.bind(("127.0.0.1", 0))
        probes.connection(*server.getsockname(), 30)
    assert ["refused" in error for error in errors()] == [True] * count


@pytest.mark.parametrize(
    ("lookups", "is_noted"), [([[0]], False), ([[2, 3, 0]], True), ([[2, 2, 2]], False), ([[2, 0], [2, 2, 2]], False)]
)
def test_dns(lookups, is_noted):
    def answer():
        for code in itertools.chain(*lookups):
            query, sender = server.recvfrom(512)
            server.sendto(query[:2] + bytes([0x81, 0x80 | code]) + query[4:], sender)

    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        threading.Thread(target=answer, daemon=True).start()
        for _lookup in lookups:
            probes.lookup("127.0.0.1", "kubernetes.default", 30, server.getsockname()[1])
    assert errors() == ["the answer SERVFAIL"] * is_noted


def test_probe_pod_notes_only_the_target_that_answers_in_the_end(serve, ca, tmp_path, monkeypatch):
    account = tmp_path / probe_traffic._ACCOUNT
    account.mkdir(parents=True)
    (account / "ca.crt").write_text(ca.pem)
    monkeypatch.setattr(probe_traffic, "_enter", lambda *_: str(tmp_path))
    late, dead = serve(OK, cuts=1).server, serve(OK, cuts=99).server
    pod = {"uid": "a", "addresses": ["127.0.0.1"], "node": "w1", "has_dns": False, "peers": {}, "policy": ""}
    found = probe_traffic.send({**pod, "service": late, "api_servers": [dead]}, 60)
    assert [one["code"] for one in found] == ["NoAPIServer"]
    assert [late in target for target, _error in repeated.noted()] == [True]


def test_record_has_no_secret(serve):
    serve((500, {"message": "https://me:hunter2@hook.example/?key=hunter2\n" * 50}), OK).get("/pods?continue=hunter2")
    ((target, error),) = repeated.noted()
    assert "hunter2" not in target + error
    assert len(error) <= 300


@given(st.dictionaries(st.sampled_from(["cp1", "w1"]), st.lists(st.tuples(st.text("ab"), st.text("xy")))))
def test_one_warning_for_each_host_names_the_first_target_and_error(hosts):
    found = [*attempts.findings(state(**hosts))]
    assert [one.problem.host for one in found] == sorted(filter(hosts.get, hosts))
    for one in found:
        target, error = hosts[one.problem.host][0]
        assert (one.status, one.problem.code) == ("warn", "ProbeRepeated")
        assert one.problem.subject.startswith(target)
        assert f"({error})" in one.problem.found


def test_probe_pods_share_the_warning_of_their_host():
    results = [
        {"skipped": True},
        {"repeated": {"node": "node-w1", "probes": [["a pod", "lost"]]}},
        {"repeated": {"node": "node-cp1", "probes": [["POST", '500 No API token found for service account "a"']]}},
    ]
    (found,) = attempts.findings(state(cp1=[], w1=[LATE]), results)
    assert (found.problem.host, found.problem.subject) == ("w1", f"{LATE[0]} (and 1 more)")


def test_warning_stops_nothing_and_can_be_waived():
    seen = state(w1=[LATE])
    found = [*attempts.findings(seen)]
    assert report.make(seen, found, "a", {}, NOW)["status"] == "warn"
    assert report.make(seen, found, "a", {"ProbeRepeated": "a slow link"}, NOW)["status"] == "pass"
    assert advice.after("health", [found[0].problem], []) is None
    assert checks.run(seen) == checks.run(state(w1=[]))


@pytest.mark.parametrize(("added", "expected"), [({"repeated": []}, ()), ({"repeated": [LATE]}, (LATE,))])
def test_observation_with_and_without_the_record(monkeypatch, added, expected):
    monkeypatch.setattr(f"{Observation.__module__}.Host.from_dict", lambda _values: None)
    result = {"node_name": "w1", "api": None, "etcd": None, "kubeadm_files": [], "problems": []}
    result["endpoint"] = {"answers": True, "ca": None, "error": None}
    result["health"] = {"host": {}, "cluster": None, "error": "", **added}
    assert observations.observation(result).repeated == expected
