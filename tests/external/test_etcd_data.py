# SPDX-License-Identifier: GPL-3.0-or-later
"""Members on etcd hosts that lose their data, or have other data."""

from __future__ import annotations

import etcd_faults as etcd
import pytest
from external import ETCD, etcd_is_healthy
from support import api, eventually, findings, host, lab, playbook, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ETCD_CONFIGURATION

pytestmark = pytest.mark.state("external_etcd")

HEALTH, RECOVER = "playbooks/health.yml", "playbooks/recover.yml"


def test_no_member_of_a_new_cluster_can_begin_another_one():
    assert [*filter(etcd.is_protected, ETCD)] == [*ETCD]
    assert succeed(playbook()).changes == set()


def test_leader_does_not_reboot_while_the_others_do_not_reach_each_other():
    etcd.lead("etcd1", ETCD)
    lab("cut", "etcd2", "--from", "etcd3")
    try:
        refused = playbook("-e", "reboot_force=true", "--limit", "etcd1", book="playbooks/reboot.yml")
    finally:
        lab("heal", "etcd2", "--from", "etcd3")
    assert (refused.code != 0, refused.changes) == (True, set())
    assert "no connection between etcd2 and etcd3" in refused.output


def test_member_with_other_data_is_rebuilt():
    etcd.corrupt("etcd1", "flipped")
    assert "EtcdDataDiffers" in findings(playbook(book=HEALTH))
    succeed(playbook("-e", "recover_apply=true", book=RECOVER))
    assert etcd_is_healthy()
    assert all(b"value-of-all" in etcd.stored(name, "flipped") for name in ETCD)
    assert api().get(f"{etcd.CONFIG_MAPS}/flipped")["data"] == {"value": "flipped-value-of-all"}
    assert etcd.kept_copies("etcd1")


def test_running_member_gets_a_watch_without_a_restart():
    etcd.unprotect("etcd3")
    host("etcd3").check_output(f"sed -i 's/existing/new/' {ETCD_CONFIGURATION}")
    before = etcd.pid("etcd3")
    assert ("etcd3", "Protect the etcd member") in succeed(playbook()).changes
    assert (etcd.pid("etcd3"), etcd.is_protected("etcd3")) == (before, False)


def test_two_emptied_members_begin_no_cluster_without_the_third():
    lab("cut", "etcd1")
    for name in ("etcd2", "etcd3"):
        host(name).check_output("pkill -STOP -x etcd")
    for name in ("etcd2", "etcd3"):
        etcd.lose_data(name)
    for name in ("etcd2", "etcd3"):
        eventually(lambda name=name: etcd.has_refused_to_start(name), f"{name} has refused to start", 180)
        assert host(name).run("ls /var/lib/etcd/member/wal/*.wal").rc != 0
