# SPDX-License-Identifier: GPL-3.0-or-later
"""Members of real etcd that reach the leader, but not each other."""

from __future__ import annotations

import pytest
from test_agreement import BOTH, remove, restart

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import examination, links
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates


def begin_without_link(local, authority):
    """m1 and m2 have certificates of their own CAs, and each trusts only its own CA and that of m0."""
    members = [local.new() for _number in range(3)]
    own = {"m1": certificates.authority("of-m1"), "m2": certificates.authority("of-m2")}
    for member in members:
        trusted = local.folder / f"{member.name}-peers.crt"
        others = [own[member.name]] if member.name in own else own.values()
        trusted.write_text("".join(one.pem for one in (authority, *others)))
        signer = own.get(member.name, authority)
        signer.issue(member.name, address="127.0.0.1", not_before=certificates.VALID_FROM).write(
            local.folder, member.name
        )
        member.arguments += [
            f"--peer-trusted-ca-file={trusted}",
            f"--peer-cert-file={local.folder / member.name}.crt",
            f"--peer-key-file={local.folder / member.name}.key",
        ]
    for member in members[1:]:
        member.arguments += ["--election-timeout=20000", "--initial-election-tick-advance=false"]
    for member in members:
        member.start(",".join(f"{one.name}={one.peer_url}" for one in members), "new")
    local.wait_until(lambda: local.is_healthy(local.processes) and local.accepts_writes())


@BOTH
def test_member_between_two_others_may_neither_restart_nor_leave(local_etcd, authority):
    begin_without_link(local_etcd, authority)
    (problem,) = links.problems(local_etcd.cluster().examined())
    assert problem.found == "no connection between m1 and m2"
    for refused in (restart, remove):
        with pytest.raises(Refusal, match=r"no connection between m1 and m2.*\[EtcdLinkBroken]"):
            refused(local_etcd, "m0")
    restart(local_etcd, "m2")


@BOTH
def test_member_that_has_just_restarted_has_all_its_links(local_etcd):
    local_etcd.begin(3)
    for member in local_etcd.processes.values():
        restart(local_etcd, member.name)
        member.kill()
        member.start()
        local_etcd.wait_until(local_etcd.is_healthy)
        assert links.problems(local_etcd.cluster().examined()) == []


@BOTH
def test_leader_stays_if_another_member_cannot_follow_its_successor(local_etcd, authority):
    """This check does not need the metrics, which miss a link that drops all packets."""
    begin_without_link(local_etcd, authority)
    cluster = local_etcd.cluster()
    (leader,) = (member for member in cluster.members() if member.leader)
    with pytest.raises(Refusal, match=r"no connection between m1 and m2.*\[EtcdLinkBroken]"):
        cluster.spare_election(leader)
    local_etcd.wait_until(lambda: len(examination.following(cluster.members(), local_etcd.context)) == 3)


def test_host_finds_the_peer_ports_that_it_does_not_reach(local_etcd, authority):
    begin_without_link(local_etcd, authority)
    members = local_etcd.cluster().members()
    assert examination.unreachable(members, local_etcd.context) == []  # a refused certificate is an answer
    local_etcd.processes["m2"].kill()
    assert examination.unreachable(members, local_etcd.context) == [members[2].id]
