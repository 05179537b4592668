# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs run with something else than is on the disk. The report says so, and its advice does no harm."""

import re

import pytest
from release import upgrade_target
from support import findings, host, playbook, succeed

pytestmark = pytest.mark.state("stacked", older=True)

KUBELET = "/usr/local/bin/kubelet"
REBOOT = ("--check", "--limit", "w2", "-e", "reboot_force=true")


def health():
    return playbook(book="playbooks/health.yml")


def messages(run):
    """What the user reads. The verbose output also has the raw observations of the hosts."""
    return "\n".join(re.findall(r"(?m)^ *(?:Warning|Error): .*", run.output))


def test_renewal_by_hand_is_found_and_the_advice_ends_it():
    host("cp2").check_output("kubeadm certs renew scheduler.conf")
    report = succeed(health())
    assert findings(report) == {"CertificateNotRenewed"}, report.output
    assert "cp2: /etc/kubernetes/scheduler.conf" in messages(report)
    assert "certificates.yml -e certificates_renew=true" in messages(report)
    succeed(playbook("-e", "certificates_renew=true", book="playbooks/certificates.yml"))
    assert findings(health()) == set()


def test_restart_is_advised_for_a_valid_flag():
    host("w2").check_output("echo KUBELET_EXTRA_ARGS=--v=1 > /etc/default/kubelet")
    report = succeed(health())
    assert findings(report) == {"RestartChanges"}, report.output
    assert "restart kubelet" in messages(report)


def test_unknown_flag_stops_the_reboot():
    host("w2").check_output("echo KUBELET_EXTRA_ARGS=--v=1 --network-plugin=cni > /etc/default/kubelet")
    for run in (health(), playbook(*REBOOT, book="playbooks/reboot.yml")):
        assert run.code != 0
        assert "w2: flags of the kubelet: found --network-plugin" in messages(run)
        assert "restart kubelet" not in messages(run)
    host("w2").check_output("rm /etc/default/kubelet")


def test_kubelet_of_a_system_update_is_named_and_no_restart_is_advised():
    version = str(upgrade_target()).removeprefix("v")
    url = f"http://10.210.0.1:8080/release/v{version}/bin/linux/amd64/kubelet"
    host("w2").check_output(f"curl -fsS --noproxy '*' -o /root/kubelet {url} && install /root/kubelet {KUBELET}")
    for run in (health(), playbook(*REBOOT, book="playbooks/reboot.yml")):
        assert f"w2: installed kubelet: found {version}" in messages(succeed(run))
        assert "restart kubelet" not in messages(run)


def test_kubelet_that_was_cut_short_is_an_error():
    host("w2").check_output(f"truncate --size 1M {KUBELET}")
    report = health()
    assert report.code != 0
    assert "DamagedFile" in findings(report), report.output
