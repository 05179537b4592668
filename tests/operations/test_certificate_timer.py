# SPDX-License-Identifier: GPL-3.0-or-later
"""The control planes renew their certificates without a controller, and never risk the quorum."""

import datetime
import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from aging import age
from kubelab.settings import HOSTS
from outages import outages, overlapping
from support import CONTROL_PLANES, eventually, findings, host, lab, playbook, succeed, wait_until_ready

from ansible_collections.kubeadm.ha.plugins.module_utils._common import https_json
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._renewal.installed import NAME

pytestmark = pytest.mark.state("stacked")

# The timer must not fire by itself during the test.
SCHEDULE = f"{datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=6):%a} 03:00"
ON = ("-e", json.dumps({"cluster_certificate_renewal": SCHEDULE}))


def fire(name):
    return host(name).run(f"systemctl start {NAME}").rc


def processes(name):
    return {*host(name).check_output("pgrep '^(etcd|kube-apiserver|kube-scheduler|kube-controller)$'").split()}


def days_left(name):
    served = x509.parse(https_json.certificate_of(HOSTS[name].address, 6443, 10))
    return (served.not_after - datetime.datetime.now(datetime.UTC)).days


def test_timer_restarts_nothing_while_the_certificates_are_new():
    before = processes("cp1")
    assert f"set the timer for certificates to {SCHEDULE} UTC" in succeed(playbook(*ON)).output
    second = succeed(playbook(*ON))
    assert second.changes == set()
    assert "prepares it again" not in second.output
    assert "03:00:00" in host("cp1").check_output(f"systemctl list-timers {NAME}.timer")
    assert (fire("cp1"), processes("cp1")) == (0, before)


def test_timer_keeps_the_quorum_while_a_member_is_dead_and_playbooks_wait_for_it():
    age(38, workers=())
    lab("power-off", "cp3")
    member = host("cp1").check_output("pgrep -x etcd")
    with ThreadPoolExecutor() as pool:
        ended = pool.submit(fire, "cp1")
        eventually(lambda: host("cp1").file("/var/lib/kubeadm.ha.lease").exists, "the timer has the lease")
        refused = playbook(*ON, "-e", "cluster_lease_wait_seconds=0")
        assert (refused.code, refused.changes) == (2, set())
        assert "Error: cluster: lease: found certificates.yml, which the timer of cp1 started" in refused.output
    assert (ended.result(), host("cp1").check_output("pgrep -x etcd")) == (1, member)
    lab("power-on", "cp3")
    wait_until_ready()
    assert "CertificateTimer" in findings(playbook(*ON, book="playbooks/health.yml"))


def test_timers_that_fire_together_finish_one_host_after_the_other():
    before = {name: processes(name) for name in CONTROL_PLANES}
    with (
        outages({name: f"{HOSTS[name].address}:6443" for name in CONTROL_PLANES}) as down,
        ThreadPoolExecutor() as pool,
    ):
        assert [*pool.map(fire, CONTROL_PLANES)] == [0, 0, 0]
    assert ({outage.host for outage in down}, overlapping(down)) == ({*CONTROL_PLANES}, [])
    for name in CONTROL_PLANES:
        assert days_left(name) > 360
        assert not before[name] & processes(name)
    wait_until_ready()
    assert "CertificateTimer" not in findings(succeed(playbook(*ON, book="playbooks/health.yml")))


def test_only_the_value_none_removes_the_timer():
    assert succeed(playbook()).changes == set()
    succeed(playbook("-e", "cluster_certificate_renewal=none"))
    for name in CONTROL_PLANES:
        assert host(name).check_output(f"find /etc/systemd /usr/local /var/lib -maxdepth 3 -name '{NAME}*'") == ""
