# SPDX-License-Identifier: GPL-3.0-or-later
"""A node whose upgrade has failed gets no pods until it has passed its probe, whichever playbook comes next."""

import pytest
from objects import kubectl, play
from release import upgrade_arguments, upgrade_target
from support import findings, host, succeed, wait_until_ready

pytestmark = pytest.mark.state("stacked", older=True)

KUBELET = "/usr/local/bin/kubelet"
DROP_IN = "/etc/systemd/system/kubelet.service.d/broken.conf"


def node(field):
    return kubectl(f"get node w1 -o jsonpath={{{field}}}")


def upgraded(book, *argv, **variables):
    return play(book, *upgrade_arguments(), *argv, **variables)


def break_new_kubelet(name):
    condition = f"[Service]\nExecStartPre=/bin/sh -c '! {KUBELET} --version | grep -q {upgrade_target()}'"
    host(name).check_output(f"echo %s >{DROP_IN} && systemctl daemon-reload", condition)


def repair_kubelet(name):
    host(name).check_output(f"rm {DROP_IN} && systemctl daemon-reload && systemctl restart kubelet")
    wait_until_ready()


def test_failed_kubelet_of_a_control_plane_is_the_one_cause_of_its_stopped_pods():
    break_new_kubelet("cp1")
    failed = upgraded("upgrade")
    assert "no process of etcd, kube-apiserver" in failed.output
    report = upgraded("health")
    assert "Error: cp1: kubelet" in report.output
    assert "Error: cp1: etcd" not in report.output
    assert "EncryptionIncomplete" not in findings(report)
    diagnosis = upgraded("recover").output.partition("SUMMARY")[2]
    assert (diagnosis.count("Unfinished: upgrade"), diagnosis.count("Unfinished: ")) == (1, 1)
    assert "write all Secrets again" not in diagnosis
    repair_kubelet("cp1")


def test_node_stays_cordoned_until_the_advised_command_has_finished_it():
    break_new_kubelet("w1")
    failed = upgraded("upgrade")
    assert (failed.code, node(".spec.unschedulable")) == (2, "true")
    assert "[CordonedNode]" in failed.output
    repair_kubelet("w1")
    succeed(upgraded("reboot", "--limit", "cp1"))
    upgraded("recover", recover_apply=True)
    assert node(".spec.unschedulable") == "true"
    succeed(upgraded("upgrade"))
    assert (node(".spec.unschedulable"), node(".status.nodeInfo.kubeletVersion")) == ("", f"v{upgrade_target()}")
    assert "kubeadm.ha/hook" not in node(".metadata.annotations")
