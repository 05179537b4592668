# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificates are renewed and hosts reboot, with etcd on its own hosts."""

from __future__ import annotations

import pytest
from aging import age_etcd
from external import CONTROL_PLANES, ETCD, etcd_is_healthy, leader
from support import answers, eventually, host, lab, playbook, succeed
from traffic import Writer

pytestmark = pytest.mark.state("external_etcd")


def renew() -> set[str]:
    """Renew certificates, and return the changed hosts."""
    run = succeed(playbook("-e", "certificates_renew=true", book="playbooks/certificates.yml"))
    return {name for name, _task in run.changes}


def test_renews_certificates_of_etcd_while_a_client_writes() -> None:
    age_etcd(5, [*ETCD, *CONTROL_PLANES])
    with Writer("etcd-certificates") as writer:
        assert renew() == {*ETCD, *CONTROL_PLANES}
        writer.goes_on()
    assert writer.wrong == writer.lost() == []
    assert renew() == set()


def test_renews_expired_certificates_of_etcd() -> None:
    age_etcd(-1, [*ETCD, *CONTROL_PLANES])
    lab("power-off", *ETCD)
    lab("power-on", *ETCD)
    assert not answers()
    assert renew() == {*ETCD, *CONTROL_PLANES}
    assert etcd_is_healthy(ETCD)
    eventually(answers, "the API answers")
    assert renew() == set()


def test_reboots_the_leader_while_a_client_writes() -> None:
    needing = host(leader(ETCD))
    needing.check_output("touch /run/reboot-required")
    with Writer("etcd-reboot") as writer:
        succeed(playbook(book="playbooks/reboot.yml"))
        writer.goes_on()
    assert writer.wrong == writer.lost() == []
    assert not needing.file("/run/reboot-required").exists
    assert etcd_is_healthy(ETCD)
