# SPDX-License-Identifier: GPL-3.0-or-later
"""The recover playbook reports what is broken (module recover_plan) and repairs it. The next run changes nothing."""

from __future__ import annotations

import json
from typing import Any

import pytest
from power_loss import expect_answers_without, give_dns_pod, places
from release import RELEASE, has_coredns
from support import (
    CONTROL_PLANES,
    NODES,
    Run,
    answers,
    api,
    eventually,
    host,
    lab,
    needs_attention,
    node_is_ready,
    playbook,
    succeed,
    wait_until_ready,
)
from traffic import Writer, expect_service_across_nodes

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants

pytestmark = pytest.mark.state("stacked")

BOOK = "playbooks/recover.yml"
APPLY = ("-e", "recover_apply=true")
UNUSED_URL = "https://10.210.0.250:2380"
LABEL = "node-role.kubernetes.io/control-plane"
PKI = "/etc/kubernetes/pki/etcd"


def diagnose() -> str:
    """The output of a run without recover_apply, which finds problems and changes nothing."""
    run = needs_attention(playbook(book=BOOK))
    assert set(run.changed.values()) == {0}
    return run.output


def repair(*argv: str) -> Run:
    return succeed(playbook(*APPLY, *argv, book=BOOK))


def etcd(method: str, body: dict[str, Any] | None = None, by: str = "cp2", path: str = "cluster") -> dict[str, Any]:
    files = f"--cacert {PKI}/ca.crt --cert {PKI}/healthcheck-client.crt --key {PKI}/healthcheck-client.key"
    data = json.dumps(body or {})
    return json.loads(
        host(by).check_output(f"curl -sSf --max-time 5 {files} -d '{data}' https://127.0.0.1:2379/v3/{path}/{method}")
    )


def voters(by: str = "cp2") -> set[str]:
    return {member.get("name", "") for member in etcd("member/list", by=by)["members"] if not member.get("isLearner")}


def nodes() -> set[str]:
    return {node["metadata"]["name"] for node in api().get("/api/v1/nodes")["items"]}


def expect_healthy_cluster() -> None:
    """All hosts of the inventory are Ready members, and another run changes nothing."""
    assert voters() == set(CONTROL_PLANES)
    assert nodes() == set(NODES)
    wait_until_ready()
    again = repair()
    assert set(again.changed.values()) == {0}, again.changes
    diagnosis = again.output.partition("Diagnosis of")[2]
    assert "No problems." in diagnosis, diagnosis[:3000]


def delete_data(name: str) -> None:
    """Delete the data of a running member. If the member leads, another member becomes the leader first.

    Otherwise, the new leader may have no record of the member's state and send it all data again.
    """
    listed = {member["name"]: member["ID"] for member in etcd("member/list", by=name)["members"] if "name" in member}
    if etcd("status", by=name, path="maintenance")["leader"] == listed[name]:
        other = next(member for other, member in sorted(listed.items()) if other != name)
        etcd("transfer-leadership", {"targetID": other}, by=name, path="maintenance")
    host(name).check_output("rm -rf /var/lib/etcd/member && pkill -KILL -x etcd")


def test_repairs_lost_data_and_an_unstarted_learner_in_one_run() -> None:
    etcd("member/add", {"peerURLs": [UNUSED_URL], "isLearner": True})
    delete_data("cp3")
    output = diagnose()
    assert "cp3: data lost: etcd member cp3" in output
    assert "interrupted join: etcd member" in output
    assert UNUSED_URL in output
    run = repair()
    snapshot_hosts = [line["on"] for line in run.tasks if line["task"].endswith("Take a snapshot of etcd")]
    modes = host(snapshot_hosts[0]).check_output("stat -c '%a %U' /var/backups/kubeadm.ha/*.db")
    assert set(modes.splitlines()) == {"600 root"}
    prepared = {line["on"] for line in run.tasks if line["task"].startswith("kubeadm.ha.preflight")}
    assert prepared == {"cp3"}  # healthy hosts do not change
    expect_healthy_cluster()


def break_more():
    """Faults that the next repair also has to correct. Returns the data of the deleted ConfigMaps, by path."""
    names = ["kubeadm-config", *(["kubelet-config"] if RELEASE.minor >= 24 else [])]
    recorded = {path: api().get(path)["data"] for path in (f"{constants.CONFIG_MAPS}/{name}" for name in names)}
    for path in recorded:
        api().delete(path)
    unlabel = f"label node cp3 {LABEL}- node-role.kubernetes.io/master-"
    host("cp3").check_output(f"kubectl --kubeconfig {constants.ADMIN_CONF} {unlabel}")
    host("w2").check_output("sysctl net.ipv4.ip_forward=0; rm /var/lib/kubelet/pki/kubelet-client*")
    host("w2").run("systemctl restart kubelet")
    host("w1").check_output("systemctl stop kubelet")
    return recorded


def test_removes_a_dead_control_plane_and_joins_it_again_after_a_reinstallation(pytestconfig) -> None:
    with Writer("recover", per_second=2) as writer:
        if has_coredns():
            give_dns_pod("cp1")
            assert "cp1" in places()
            expect_answers_without("cp1", 25, pytestconfig)  # test_dns.py judges the API's gap
        else:
            lab("power-off", "cp1")
        eventually(lambda: not node_is_ready("cp1"), "cp1 is not Ready")
        checked = repair("--check")
        assert "cp1: dead: no answer over SSH" in checked.output
        assert "the repair removes its member and node." in checked.output
        assert (checked.changes, voters()) == (set(), set(CONTROL_PLANES))
        run = repair()
        # The run tries to contact the host only once.
        assert [line["task"] for line in run.tasks if line["on"] == "cp1" and line["outcome"] == "unreachable"] == [
            "Read the state of every host"
        ]
        assert voters() == {"cp2", "cp3"}
        assert nodes() == set(NODES) - {"cp1"}
        writer.goes_on()
        lab("reinstall", "cp1")
        recorded = break_more()
        summary = repair().output
        writer.goes_on()
    for repaired in ("cluster: lost ConfigMap", "w2: lost certificate", "w2: changed settings", "cp3: lost label"):
        assert f"Repaired: {repaired}" in summary
    assert {path: api().get(path)["data"] for path in recorded} == recorded
    assert host("w2").check_output("sysctl --values net.ipv4.ip_forward") == "1"
    assert LABEL in api().get("/api/v1/nodes/cp3")["metadata"]["labels"]
    print(f"longest gap between acknowledged writes: {writer.longest_gap:.1f} s, of {len(writer.written)} writes")
    assert not writer.lost()
    assert not writer.wrong
    expect_healthy_cluster()
    expect_service_across_nodes("w1", "cp1")


def test_lost_quorum_needs_a_confirmation() -> None:
    try:
        lab("power-off", "cp1", "cp2")
        eventually(lambda: not answers(), "the API does not answer without etcd's quorum")
        refused = playbook(*APPLY, book=BOOK)
        lab("power-on", "cp1")
        eventually(answers, "the API answers again once cp1 is back")
    finally:
        lab("power-on", "cp1", "cp2")
    assert refused.code != 0
    assert set(refused.changed.values()) == {0}
    assert "etcd: quorum lost: 1 of 3 voters run, the quorum is 2" in refused.output
    assert "Remaining data: cp3: member" in refused.output
    assert "raft index" in refused.output
    assert "cluster: recover_confirm: found nothing, expected" in refused.output
    wait_until_ready()
