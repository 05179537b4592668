# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificates are renewed and hosts reboot, with etcd on its own hosts."""

from __future__ import annotations

from pathlib import Path

import pytest
from aging import age_etcd
from external import CONTROL_PLANES, current_inventory, etcd_is_healthy, leader, members, site
from support import answers, eventually, host, lab, succeed
from traffic import Writer

pytestmark = [pytest.mark.usefixtures("cluster"), pytest.mark.on_demand]  # it restarts every member twice


def renew(inventory: Path) -> set[str]:
    """Renew certificates, and return the changed hosts."""
    run = succeed(site("-e", "certificates_renew=true", inventory=inventory, book="playbooks/certificates.yml"))
    return {name for name, _task in run.changes}


def test_renews_certificates_of_etcd_while_a_client_writes(tmp_path: Path) -> None:
    etcd, inventory = tuple(members("etcd3")), current_inventory(tmp_path)
    age_etcd(5, [*etcd, *CONTROL_PLANES])
    with Writer("etcd-certificates") as writer:
        assert renew(inventory) == {*etcd, *CONTROL_PLANES}
        writer.goes_on()
    assert writer.wrong == writer.lost() == []
    assert renew(inventory) == set()


def test_renews_expired_certificates_of_etcd(tmp_path: Path) -> None:
    etcd, inventory = tuple(members("etcd3")), current_inventory(tmp_path)
    age_etcd(-1, [*etcd, *CONTROL_PLANES])
    lab("power-off", *etcd)
    lab("power-on", *etcd)
    assert not answers()
    assert renew(inventory) == {*etcd, *CONTROL_PLANES}
    assert etcd_is_healthy(etcd)
    eventually(answers, "the API answers")
    assert renew(inventory) == set()


def test_reboots_the_leader_while_a_client_writes(tmp_path: Path) -> None:
    etcd = tuple(members("etcd3"))
    needing = host(leader(etcd))
    needing.check_output("touch /run/reboot-required")
    with Writer("etcd-reboot") as writer:
        succeed(site(inventory=current_inventory(tmp_path), book="playbooks/reboot.yml"))
        writer.goes_on()
    assert writer.wrong == writer.lost() == []
    assert not needing.file("/run/reboot-required").exists
    assert etcd_is_healthy(etcd)
