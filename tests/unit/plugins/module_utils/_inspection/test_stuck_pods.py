# SPDX-License-Identifier: GPL-3.0-or-later
"""A node fails for every cause that is not in the pod itself."""

import datetime

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import cluster, limits, stuck_pods

SANDBOX = "FailedCreatePodSandBox"


def waiting(reason, message=""):
    return {"state": {"waiting": {"reason": reason, "message": message}}}


CREATING, RUNNING = waiting("ContainerCreating"), {"state": {"running": {}}}


def blame(*containers, event=("", ""), age=10, **metadata):
    then = (datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=age)).isoformat()
    metadata |= {"deletionTimestamp": then} if "finalizers" in metadata else {}
    pod = {
        "metadata": {"namespace": "a", "name": "b", "creationTimestamp": then, **metadata},
        "spec": {"nodeName": "w1"},
        "status": {"initContainerStatuses": containers[:-1], "containerStatuses": containers[-1:]},
    }
    sign = stuck_pods.sign(pod)
    return stuck_pods.judge(sign, event)[0] if sign else ""


@pytest.mark.parametrize(
    ("containers", "more", "expected"),
    [
        ([CREATING], {}, ""),
        ([CREATING], {"age": 600}, "node"),
        ([], {"age": 600}, "node"),
        ([CREATING], {"event": (SANDBOX, "a cause that nobody has seen yet")}, "node"),
        ([CREATING], {"event": (SANDBOX, 'no runtime for "typo" is configured')}, "application"),
        ([CREATING], {"event": ("Pulling", ""), "age": 600}, "unclear"),
        ([CREATING], {"event": ("FailedMount", 'secret "a" not found'), "age": 600}, "application"),
        ([CREATING], {"event": ("FailedMount", "mkdir: no space left on device")}, "node"),
        ([waiting("ImagePullBackOff")], {"event": ("Failed", "not found")}, "application"),
        ([waiting("ImagePullBackOff")], {"event": ("Failed", "write: no space left on device")}, "node"),
        ([waiting("RunContainerError", 'exec: "/a": stat /a: no such file')], {}, "application"),
        ([waiting("CreateContainerError", "context deadline exceeded"), waiting("PodInitializing")], {}, "node"),
        ([waiting("CrashLoopBackOff"), waiting("PodInitializing")], {"age": 600}, "application"),
        ([RUNNING, waiting("PodInitializing")], {"age": 600}, ""),
        ([RUNNING], {"finalizers": [], "age": -1800}, ""),
        ([RUNNING], {"finalizers": ["a"], "age": 600}, "node"),
        ([RUNNING], {"finalizers": [], "event": ("FailedKillPod", "no plugin")}, "node"),
        ([{"state": {"terminated": {}}}], {"finalizers": ["a"], "age": 600}, "unclear"),
    ],
)
def test_blame(containers, more, expected):
    assert blame(*containers, **more) == expected


def test_leaked_leases_use_up_the_addresses(tmp_path, monkeypatch):
    monkeypatch.setattr(limits, "LEASES", str(tmp_path))
    monkeypatch.setattr(limits.network, "plugins", lambda: [{"ipam": {"ranges": [[{"subnet": "10.0.0.0/29"}]]}}])
    (tmp_path / "bridge").mkdir()
    for name in ("lock", "last_reserved_ip.0", "10.9.0.2", *(f"10.0.0.{number}" for number in range(2, 7))):
        (tmp_path / "bridge" / name).touch()
    assert limits.nearly_used_up()[0][:3] == ("pod addresses in 10.0.0.0/29", 5, 5)


def test_only_apis_with_an_end_count():
    row = 'apiserver_requested_deprecated_apis{{group="{}",removed_release="{}",resource="{}",'
    row += 'subresource="",version="{}"}} 1\n'
    metrics = row.format("", "", "endpoints", "v1") + row.format("networking.k8s.io", "1.37", "ipaddresses", "v1beta1")
    assert cluster.deprecated_apis(metrics) == {"ipaddresses of networking.k8s.io/v1beta1": 37}
