# SPDX-License-Identifier: GPL-3.0-or-later
"""What holds after each step, and the way back to it by the printed advice."""

import contextlib
import time

import signs
import workload
from restores import SECRETS
from runs import Attempt, Command
from support import WARNINGS_OF_THE_MACHINE, eventually, wait_until_ready

MOST_COMMANDS = 3
LATER_CA_STAGES = 2


def is_ready(item):
    return any(one["type"] == "Ready" and one["status"] == "True" for one in item["status"].get("conditions", ()))


def stored(cluster):
    """The client's writes that the cluster has."""
    items = cluster.api.get(f"{SECRETS}?labelSelector=writer")["items"]
    return {item["metadata"]["name"]: item["data"]["value"] for item in items}


def _unready(cluster):
    items = [item for path in (signs.NODES, "/api/v1/pods") for item in cluster.api.get(path)["items"]]
    running = (item for item in items if item["status"].get("phase") not in ("Succeeded", "Failed"))
    return [item["metadata"]["name"] for item in running if not is_ready(item)]


def wait_for_calm(cluster, seconds):
    """Give Kubernetes the time for what it repairs by itself."""
    with contextlib.suppress(AssertionError):
        eventually(lambda: not _unready(cluster) or time.sleep(1.5), "all nodes and pods are Ready", seconds)


def wait_until_working(cluster):
    """Wait for the API, both leaders, and all nodes and pods."""
    wait_until_ready(cluster.kubeconfig)
    wait_for_calm(cluster, 120)


def ask_health(cluster):
    return Attempt(cluster, Command("health")).complete(alone=False)


def complaints(report):
    """The findings of a health report, without the warnings that a working cluster of this test can have."""
    findings = report.statistic("health_result").get("findings")
    assert findings, str(report)
    usual = {*WARNINGS_OF_THE_MACHINE, "ComponentRestarts"}
    usual |= {"UnfinishedCA"} if report.cluster.has_two_cas else set()
    usual |= {"EtcdVoters", "EtcdMemberCount"} if len(report.cluster.planes) == 2 else set()
    usual |= {"SingleEndpoint"} if report.cluster.memory.endpoint == "direct" else set()
    usual |= {"NoRedundancy"}  # a lane has one load balancer
    return [
        one for one in findings if one["status"] != "pass" and (one["status"] != "warn" or one["code"] not in usual)
    ]


def follow_advice(cluster, last, run):
    """Do what the results advise until the cluster is healthy. ``run`` runs a command. Reports do not count."""
    followed, stages = [], []
    while True:
        if not (last and last.advice and last.status != "done" and last.advice.book != "health"):
            wait_for_calm(cluster, 30)
            last = ask_health(cluster)
            if not complaints(last):
                return
            assert last.advice and last.advice.book != "health", f"a dead end after {followed}: {last}"
        elif followed or stages:
            assert last.advice != last.command, f"the advised command only advises another try: {last}"
        # An earlier step can have left stages of a new CA. They are no consequence of this fault.
        is_stage = "certificates_rotate_ca" in last.advice.variables and len(stages) < LATER_CA_STAGES
        assert is_stage or len(followed) < MOST_COMMANDS, f"not healthy after {followed} and {stages}: {last}"
        last = run(last.advice)
        (stages if is_stage else followed).append(last.log.parent.name)


def expect_working(cluster, writer):
    wait_until_working(cluster)
    workload.expect_new_pods(cluster)
    writer.goes_on(1)
    written = {**writer.written}
    lost = sorted(written.items() - stored(cluster).items())
    assert not lost, f"{len(lost)} acknowledged writes are lost, such as {lost[0][0]}"
    assert (writer.wrong, writer.undecrypted) == ([], []), f"unreadable writes: {writer.wrong} {writer.undecrypted}"

    seen = {
        one["metadata"]["name"]: (
            "Ready" if is_ready(one) else "NotReady",
            "cordoned" if one["spec"].get("unschedulable") else "open",
            one["status"]["nodeInfo"]["kubeletVersion"],
        )
        for one in cluster.api.get(signs.NODES)["items"]
    }
    wanted = dict.fromkeys(cluster.nodes, ("Ready", "open", f"v{cluster.memory.version}"))
    assert seen == wanted, f"nodes: found {seen}, expected {wanted}"

    report = ask_health(cluster)
    assert not complaints(report), f"the cluster works, but its report disagrees: {report}"
    assert report.succeeded, str(report)
    unready = [name for name in _unready(cluster) if not name.startswith("probe-")]
    assert not unready, f"the report passes, but {unready} are not Ready: {report}"
