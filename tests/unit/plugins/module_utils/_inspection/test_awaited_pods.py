# SPDX-License-Identifier: GPL-3.0-or-later
"""What a wait tells of its pods, and when it gives up. tests/networks/test_broken_pods.py has real pods."""

import base64
import time
from functools import partial

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import (
    awaited_pods,
    blocked_network,
    blocked_release,
    components,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import pods
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import calico

TIMEOUT = Problem("cluster", "cluster DNS", "no Ready pod", "one", "Wait.", "ClusterDNSNotReady")
NO_BPF = 'MountVolume.SetUp failed for volume "bpffs" : hostPath type check failed: /sys/fs/bpf is not a directory'


def ago(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - seconds))


def pod(name="calico-node-a", waiting="", *, age=10, crashed=False, ready=False, image="calico/node:v3.32.1"):
    of_network = name.startswith("calico")
    owner = {"kind": "DaemonSet" if of_network else "ReplicaSet", "name": name[:-2], "controller": True}
    metadata = {"namespace": "kube-system", "name": name, "uid": name, "creationTimestamp": ago(age)}
    state = {"waiting": {"reason": waiting}} if waiting else {"running": {"startedAt": ago(age)}}
    last = {"terminated": {"exitCode": 1, "finishedAt": ago(5)}} if crashed else {}
    status = {"name": name[:-2], "ready": ready, "restartCount": 0, "state": state, "lastState": last}
    return {
        "metadata": {**metadata, "ownerReferences": [owner]},
        "spec": {
            "nodeName": "w1",
            "priorityClassName": "system-node-critical",
            "containers": [{"name": name[:-2], "image": image, "envFrom": [{"secretRef": {"name": "login"}}]}],
            "volumes": [{"hostPath": {"path": "/etc/cni/net.d" if of_network else "/srv"}}],
        },
        "status": {"containerStatuses": [status], "conditions": [{"type": "Ready", "status": str(ready)}]},
    }


def warning(reason, message=""):
    return {"type": "Warning", "reason": reason, "message": message, "lastTimestamp": ago(1), "count": 1}


class Api:
    """A node without a network. All its pods have the same events and the same log."""

    def __init__(self, *on_node, events=(), log="", denied="nothing"):
        self.pods, self.events, self.log, self.denied = on_node, events, log, denied

    def nodes(self):
        ready = {"type": "Ready", "status": "False", "message": "network not ready: NetworkReady=false"}
        return [{"metadata": {"name": "w1"}, "spec": {}, "status": {"conditions": [ready]}}]

    def find(self, path):
        return self.nodes()[0] if path == "/api/v1/nodes/w1" else None

    def each(self, path):
        self.request("GET", path)
        return self.pods if "/pods" in path else ()

    def request(self, _method, path, **_options):
        if self.denied in path:
            raise RequestFailed("forbidden", 403)
        log = "".join(f"{ago(0)} {line}\n" for line in self.log.splitlines())
        return {"items": self.events, "text": log, "data": {"LOGIN": base64.b64encode(b"wren-in-a-bush").decode()}}


def explain(api, selection=awaited_pods.of_system):
    return awaited_pods.explain([TIMEOUT], selection, connect=lambda: api)


@pytest.fixture
def clock(monkeypatch):
    now = [0.0]
    monkeypatch.setattr("time.sleep", lambda seconds: now.append(now[-1] + seconds))
    monkeypatch.setattr("time.monotonic", lambda: now[-1])


def test_pod_network_comes_first_and_equal_pods_share_a_line():
    log = "level=fatal msg=cause\n" + "level=info msg=stopping\n" * 9 + "goodbye"
    api = Api(pod("coredns-a"), pod(), pod("calico-node-b"), events=[warning("FailedMount", NO_BPF)], log=log)
    network, dns, timeout = explain(api).splitlines()
    assert all(part in network for part in ("calico-node-a", "calico-node-b", NO_BPF, "msg=cause", "goodbye"))
    assert "coredns-a" in dns
    assert timeout == str(TIMEOUT)


@pytest.mark.parametrize("denied", ["nothing", "/secrets", "/events", "/log?", "/pods"])
def test_message_has_the_timeout_and_no_secret_whatever_the_api_denies(denied):
    text = "login with wren-in-a-bush and password=hunter22"
    message = explain(Api(pod(), events=[warning("Unhealthy", text)], log=text, denied=denied))
    assert message.endswith(str(TIMEOUT))
    assert "wren" not in message
    assert "hunter22" not in message


@pytest.mark.parametrize(("status", "is_named"), [("False", True), ("Unknown", False)])
def test_pod_network_is_not_blamed_for_a_silent_kubelet(status, is_named):
    api = Api(pod())
    api.nodes = lambda: [{"status": {"conditions": [{"type": "Ready", "status": status}]}}]
    assert ("calico-node-a" in explain(api, partial(awaited_pods.of_network, node="w1"))) == is_named


def test_drain_names_the_failed_teardown_and_no_pod_that_came_later():
    stuck = pod("shop-a", age=100)
    stuck["metadata"]["deletionTimestamp"] = ago(5)
    cause = 'plugin type=\\"calico\\" failed (delete): stat /var/lib/calico/nodename: no such file or directory'
    api = Api(stuck, pod("shop-b", age=0), events=[warning("FailedKillPod", "error killing pod: " * 40 + cause)])
    line, _timeout = explain(api, partial(awaited_pods.of_drain, node="w1", seconds=30)).splitlines()
    assert line.startswith("w1: pod kube-system/shop-a: found Terminating")
    assert cause in line


@pytest.mark.parametrize(
    ("states", "mount_error", "recurs", "gives_up"),
    [
        (["PodInitializing"], NO_BPF, True, True),
        (["PodInitializing"], NO_BPF, False, False),
        (["PodInitializing"], NO_BPF.replace("/sys/fs", "/run"), True, False),
        (["PodInitializing"], 'configmap "calico-config" not found', True, False),
        (["InvalidImageName"], "", False, True),
        (["InvalidImageName", "PodInitializing"], "", False, False),
        (["CrashLoopBackOff"], "", True, False),
        (["ImagePullBackOff"], "", True, False),
        ([], "", True, False),
    ],
)
def test_wait_gives_up_only_if_the_network_can_never_start(clock, states, mount_error, recurs, gives_up):
    event = warning("FailedMount", mount_error)
    api = Api(*(pod(f"calico-node-{number}", state) for number, state in enumerate(states)), events=[event])
    watch = blocked_network.Watch(lambda: api, ["w1"])
    while not watch.is_blocked() and time.monotonic() < 300:
        time.sleep(1)
        event["count"] += recurs
    assert time.monotonic() == (20 if gives_up else 300)


@pytest.mark.parametrize(
    ("state", "age", "release", "gives_up"),
    [
        ("InvalidImageName", 0, "shop", True),
        ("InvalidImageName", 0, "another", False),
        ("InvalidImageName", 1000, "shop", False),
        ("ImagePullBackOff", 0, "shop", False),
        ("PodInitializing", 0, "shop", False),  # a driver can still create the folder that it mounts
    ],
)
def test_helm_gives_up_only_if_a_new_pod_of_its_release_can_never_start(clock, state, age, release, gives_up):
    event = warning("FailedMount", NO_BPF)
    api = Api(pod("shop-a", state, age=age), events=[event])
    api.find = {
        "/apis/apps/v1/namespaces/kube-system/replicasets/shop": {
            "metadata": {"annotations": {"meta.helm.sh/release-name": release}}
        }
    }.get
    watch = blocked_release.Watch(api, "kube-system", "shop")
    while not watch.is_blocked() and time.monotonic() < 300:
        time.sleep(5)
        event["count"] += 1
    assert (time.monotonic() < 30) == gives_up


@pytest.mark.parametrize(
    ("state", "event", "starting", "quotes_log"),
    [
        ({}, "Unhealthy", True, False),
        ({"age": 200}, "Unhealthy", False, False),
        ({"crashed": True}, "Unhealthy", False, True),
        ({"waiting": "PodInitializing"}, "FailedMount", False, True),
    ],
)
def test_report_tells_a_starting_pod_from_a_broken_one(state, event, starting, quotes_log):
    api = Api(pod(**state), pod("coredns-a"), events=[warning(event)], log="[INFO][9] any line")
    (described,) = components.pods(api, ready_nodes=(), without_network=["w1"])
    assert (described.starting, bool(described.log)) == (starting, quotes_log)
    assert event in next(components.not_ready([described])).found


@pytest.mark.parametrize(("release", "ready", "seconds"), [("31", False, 0), ("32", True, 46), ("32", False, 106)])
def test_only_a_calico_that_follows_kube_proxy_is_awaited(clock, release, ready, seconds):
    settled = calico.wait_until_settled(Api(pod(image=f"calico/node:v3.{release}.1", ready=ready)), "w1", 60)
    assert (settled, time.monotonic()) == (seconds < 60, seconds)


@pytest.mark.parametrize(("app", "ready", "waits"), [("operator", 1, False), ("operator", 0, True), ("other", 1, True)])
def test_last_node_needs_one_operator_of_cilium(app, ready, waits):
    api, metadata = Api(), {"labels": {"io.cilium/app": app}}
    api.find = lambda _path: {"metadata": metadata, "spec": {"replicas": 2}, "status": {"readyReplicas": ready}}
    assert bool(pods.unavailable(api, {"ReplicaSet/kube-system/a": 2})) == waits
