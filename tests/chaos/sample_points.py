# SPDX-License-Identifier: GPL-3.0-or-later
"""A fixed sample of the points of `make test-chaos`.

Runs are interrupted one after the other, and each continues from the last one. Then one run is completed, and another
one changes nothing. When a host loses its power, the controller is killed, too.
"""

from __future__ import annotations

from interruptions import LOG
from operations import Reboot, Renew, Settings, SignWithNewCA, Upgrade
from points import KILL, POWER_LOSS, POWER_OFF, Point, boundary
from scenarios import Operation, Scenario

PREPARE = "Prepare the nodes and the etcd hosts"
CREDENTIALS = "Create credentials for the joining hosts"
RESTART_KUBELET = "Restart the kubelet with its new configuration"
RESTART_KUBE_PROXY = "Restart kube-proxy with its new configuration, one node at a time"

BUILD = [
    Point("build", KILL, "cp1 /etc/containerd/config.toml"),
    boundary("build", PREPARE, "kubeadm.ha.kubernetes_packages : Configure the kubelet's systemd unit"),
    Point("build", POWER_OFF, "cp1 pki/ca.crt"),
    Point("build", KILL, "cp1 manifests/etcd.yaml"),
    boundary("build", CREDENTIALS, "Create the token, discovery hash and certificate key"),
    Point("build", POWER_OFF, "w1 bootstrap-kubelet.conf"),
]
# Hosts that join in parallel continue after an interruption. So all points belong to one host.
SCALE_UP = [
    Point("scale_up", POWER_LOSS, "cp3 pki/ca.key"),
    Point("scale_up", POWER_OFF, "cp3 added learner cp3"),
    Point("scale_up", KILL, "cp3 voter cp3"),
]
REPLACE = [
    Point("replace", KILL, "cp1 old member cp1 gone"),
    boundary("replace", CREDENTIALS, "Create the token, discovery hash and certificate key"),
    Point("replace", POWER_OFF, "cp1 started learner cp1"),
]
OPERATIONS: dict[type[Operation], list[Point]] = {
    Settings: [
        # The API server's certificate does not match its key now.
        Point("settings", POWER_OFF, "cp2 pki/apiserver.key"),
        boundary("settings", "Change the settings of kubelets, one at a time", RESTART_KUBELET, 3),
        boundary("settings", "Change the settings in the cluster, after those of all hosts", RESTART_KUBE_PROXY),
    ],
    Renew: [
        Point("renew", KILL, "cp2 pki/apiserver.crt"),
        Point("renew", POWER_OFF, "cp2 etcd started"),
    ],
    # Without power, a host forgets that it needs a reboot. Its node must not stay cordoned.
    Reboot: [
        Point("reboot", POWER_OFF, "cp2 node cp2 cordoned"),
        Point("reboot", KILL, "w1 kube-proxy started"),
    ],
    SignWithNewCA: [
        Point("sign_with_new_ca", POWER_OFF, "cp2 pki/ca.key"),
        Point("sign_with_new_ca", POWER_OFF, "w1 bootstrap-kubelet.conf"),
    ],
    Upgrade: [
        # Not etcd's manifest, which stays if both versions have the same image of etcd.
        Point("upgrade", POWER_OFF, "cp2 manifests/kube-apiserver.yaml"),
        Point("upgrade", KILL, "w1 /usr/local/bin/kubelet"),
    ],
}


def expect_interruption(scenario: Scenario, point: Point) -> None:
    assert scenario.interrupt(point, grace=0), f"the run ended before {point.key}: {LOG.read_text()[-5000:]}"


def expect_completion(operation: Operation) -> None:
    """Interrupt an operation of the running cluster at its points, and let the next run complete it."""
    operation.use_running_cluster()
    for point in OPERATIONS[type(operation)]:
        expect_interruption(operation, point)
    operation.finish()
