# SPDX-License-Identifier: GPL-3.0-or-later
"""What others add to a healthy cluster does not fail a run."""

from __future__ import annotations

from types import SimpleNamespace
from urllib.parse import unquote

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import (
    cluster,
    components,
    probes,
    services,
    verification,
)

SILENT = {probes.DNS: {"10.96.0.10": "no answer (timed out)"}, probes.POD: {"10.244.1.2 on w1": "timed out"}}


@pytest.fixture
def verify(monkeypatch):
    """Returns the codes of the errors, and those of the warnings."""
    monkeypatch.setattr(components, "without_leader", lambda _api: [])
    monkeypatch.setattr(services, "dns_service", lambda _api: "")
    monkeypatch.setattr(verification.own_node, "identity", lambda: "cp1")

    def run(pods=(), policies=(), sent=()):
        def each(path):
            path, _mark, selector = unquote(path).partition("?labelSelector=")
            if selector:
                return [{"kind": "Pod"}] * ({*selector.split(",")} == {"k8s-app=kube-dns"})
            return {"pods": pods, "networkpolicies": policies, "daemonsets": ()}[path.rpartition("/")[2]]

        monkeypatch.setattr(probes, "send", lambda _seconds: (dict(sent), ""))
        api = SimpleNamespace(each=each, request=lambda *_, **__: {})
        found = verification.check(api, {"w1": {}}, ["w1"], with_network=True)
        return tuple([one.code for one in problems] for problems in found)

    return run


@pytest.mark.parametrize(
    ("owner", "exit_code", "codes"),
    [
        ("Node", 1, (["ComponentDown"], [])),
        ("Node", 0, ([], [])),
        ("DaemonSet", 1, ([], ["ComponentDown"])),
        ("DaemonSet", 0, ([], ["ComponentDown"])),
    ],
)
def test_critical_pod_that_is_not_ready_fails_a_run_only_if_it_is_static_and_crashes(verify, owner, exit_code, codes):
    last = {"terminated": {"exitCode": exit_code, "finishedAt": "2020-01-01T00:00:00Z"}}
    marks = {"labels": {"tier": "control-plane"}, "ownerReferences": [{"kind": owner}]}
    pod = {
        "metadata": {"namespace": "kube-system", "name": "a", **marks},
        "spec": {"nodeName": "w1", "priorityClassName": "system-node-critical"},
        "status": {"containerStatuses": [{"name": "a", "ready": False, "restartCount": 1, "lastState": last}]},
    }
    assert verify([pod]) == codes


def policy(kind="Ingress", **labels):
    return {"metadata": {"name": "deny"}, "spec": {"podSelector": {"matchLabels": labels}, "policyTypes": [kind]}}


def test_silence_of_dns_is_a_warning_if_a_policy_can_cause_it(verify):
    codes = ["ClusterDNS", "PodNetwork"]
    assert verify(policies=[policy()], sent=SILENT) == ([], codes)
    assert verify(policies=[policy("Egress"), policy(app="other")], sent=SILENT) == (codes, [])
    others = {probes.DNS: {"10.96.0.10": "the answer SERVFAIL"}, probes.SERVICE: {"10.96.0.1": "timed out"}}
    assert verify(policies=[policy()], sent=others) == (["ClusterDNS", "ServiceUnreachable"], [])


@pytest.mark.parametrize(("status", "error"), [(404, ""), (401, "failed"), (0, "failed")])
def test_virtual_kubelet_needs_no_health_page(status, error):
    def request(_method, path):
        raise RequestFailed(f"{path}: failed", status)

    assert cluster._ask_kubelet(SimpleNamespace(request=request), "virtual") == error
