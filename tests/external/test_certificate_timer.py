# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with etcd on its own hosts renews all certificates of etcd without a controller and without a variable."""

import pytest
from aging import PKI, age_etcd, days_left_for_etcd, fire_timers
from external import CONTROL_PLANES, ETCD
from support import findings, host, playbook, succeed
from traffic import Writer

from ansible_collections.kubeadm.ha.plugins.module_utils._renewal.installed import TIMER

pytestmark = pytest.mark.state("external_etcd")

HOSTS = (*ETCD, *CONTROL_PLANES)


def test_timers_renew_them_while_a_client_writes():
    assert all(host(name).service(TIMER).is_running for name in HOSTS)
    age_etcd(20, HOSTS)
    assert max(map(days_left_for_etcd, HOSTS)) <= 20
    with Writer("etcd-timers") as writer:
        assert fire_timers(HOSTS) == dict.fromkeys(HOSTS, "")
        writer.goes_on()
    assert writer.wrong == writer.lost() == []
    assert min(map(days_left_for_etcd, HOSTS)) > 360
    assert [name for name in HOSTS if host(name).file(f"{PKI}/etcd/ca.key").exists] == ["etcd1"]


def test_playbooks_accept_the_renewed_certificates():
    assert not {code for code in findings(playbook(book="playbooks/health.yml")) if code.startswith("Certificate")}
    assert succeed(playbook()).changes == set()
