# SPDX-License-Identifier: GPL-3.0-or-later
"""Operations on the second cluster, with sudo, Docker next to containerd, and routes that pods configure."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from aging import age
from owner import OPENED, create_owner
from support import answers, cluster_id, destroy_member, eventually, host, lab, node_is_ready, playbook, succeed
from traffic import Writer
from variant_cluster import HOSTS, VARIANTS

pytestmark = [pytest.mark.state(VARIANTS), pytest.mark.usefixtures("cluster")]

RECOVER = "playbooks/recover.yml"


def test_takes_and_opens_a_snapshot_without_root_login(inventory: Path, tmp_path: Path) -> None:
    owner = create_owner(tmp_path, inventory)
    try:
        lab("cut", "cp1", "--from", "controller")
        succeed(owner.take())
    finally:
        lab("heal", "cp1", "--from", "controller")
    succeed(owner.open("cp2"))
    assert host("cp2").run(f"cmp /etc/kubernetes/pki/ca.key {OPENED}/etc/kubernetes/pki/ca.key").rc == 0
    host("cp2").check_output(f"rm -r {OPENED}")


def test_renews_certificates_with_two_etcd_members(inventory: Path) -> None:
    """Neither member has a quorum without the other, but their certificates must not expire."""
    before = {name: host(name).check_output("pgrep -x etcd") for name in ("cp1", "cp2")}
    age(5, list(before), ())
    with Writer("two-members") as writer:
        succeed(playbook("-e", "certificates_renew=true", inventory=inventory, book="playbooks/certificates.yml"))
        writer.goes_on()
    assert writer.wrong == writer.lost() == []
    assert [name for name, pid in before.items() if host(name).check_output("pgrep -x etcd") == pid] == []


def test_removes_a_worker_with_its_routes_and_joins_it_again(inventory: Path) -> None:
    worker = host("w1")
    assert "10.200." in worker.check_output("ip route")
    succeed(playbook("-e", "remove_node_name=w1", inventory=inventory, book="playbooks/remove_node.yml"))
    assert "10.200." not in worker.check_output("ip route")
    succeed(playbook("--limit", "w1", inventory=inventory))
    eventually(lambda: node_is_ready("w1"), "w1 is Ready")


def test_restores_the_quorum_on_a_host_with_docker(inventory: Path) -> None:
    """One of two members is lost."""
    destroy_member("cp2", "/var/lib/etcd/variants/member")
    eventually(lambda: not answers(), "the API does not answer without a quorum")
    given = {"recover_apply": True, "recover_confirm": cluster_id()}
    succeed(playbook("-e", json.dumps(given), inventory=inventory, book=RECOVER))
    eventually(lambda: all(node_is_ready(name) for name in HOSTS), "all nodes are Ready")
    again = succeed(playbook("-e", "recover_apply=true", inventory=inventory, book=RECOVER))
    assert set(again.changed.values()) == {0}, again.changes


def test_reset_removes_the_cluster_from_every_host(inventory: Path) -> None:
    confirmed = ("-e", f"reset_confirm={cluster_id()}")
    succeed(playbook(*confirmed, inventory=inventory, book="playbooks/reset.yml"))
    for name in HOSTS:
        # etcd's folder is only emptied, because it can be a mount point.
        folders = "/etc/kubernetes /var/lib/kubelet /var/lib/etcd"
        found = host(name).run(f"find {folders} -mindepth 1 ! -path /var/lib/etcd/variants; ip route | grep '10.200'")
        assert (name, found.stdout) == (name, "")
    again = succeed(playbook(*confirmed, inventory=inventory, book="playbooks/reset.yml"))
    assert set(again.changed.values()) == {0}
