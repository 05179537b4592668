# SPDX-License-Identifier: GPL-3.0-or-later
"""Lost etcd members: one lost its disk, and one its host. New members replace them while a client writes."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from external import (
    CONTROL_PLANES,
    ETCD,
    MEMBER_FILES,
    PKI,
    etcd,
    etcd_is_healthy,
    etcd_servers,
    is_healthy,
    members,
    pki_files,
    url,
    wait_for_quorum,
)
from support import INVENTORY, STATE, Run, eventually, host, lab, playbook, rewritten, succeed
from traffic import Writer

pytestmark = pytest.mark.state("external_etcd")


@pytest.fixture
def client() -> Iterator[Writer]:
    """A client that writes during the test. No acknowledged write may be lost."""
    with Writer("members") as client:
        yield client
        client.goes_on()
    assert client.wrong == []
    assert client.lost() == []


def recover(inventory: Path = INVENTORY) -> Run:
    return playbook("-e", "recover_apply=true", inventory=inventory, book="playbooks/recover.yml")


def expect_api_servers_of(names: tuple[str, ...]) -> None:
    """Wait until every API server uses exactly the members on these hosts."""
    wanted = {url(name) for name in names}
    for name in CONTROL_PLANES:
        eventually(lambda name=name: etcd_servers(name) == wanted, f"{name} uses {', '.join(names)}")


def flat(run: Run) -> str:
    """The output without the line breaks and doubled quotes that Ansible adds."""
    return " ".join(run.output.replace("''", "'").split())


def test_site_refuses_a_member_without_data_and_recover_adds_it_again(client: Writer) -> None:
    wiped, witness = "etcd2", "etcd1"
    eventually(is_healthy, "the cluster is healthy")
    cluster_id = etcd(witness, "maintenance/status")["header"]["cluster_id"]
    lab("power-off", wiped)
    shutil.rmtree(STATE / "hosts" / wiped / "etcd" / "member")
    lab("power-on", wiped)
    wait_for_quorum((witness, "etcd3"))

    run = playbook()
    assert run.code != 0
    assert f"{wiped}: " in flat(run)
    assert "Nothing was changed." in flat(run)
    assert run.changes == set()
    assert members(witness).keys() == set(ETCD)
    # The restarted member must not create another cluster.
    try:
        assert etcd(wiped, "maintenance/status")["header"]["cluster_id"] == cluster_id
    except AssertionError as error:
        assert "curl" in str(error), error

    run = succeed(recover())
    assert f"{wiped}: data lost: " in flat(run)
    assert etcd_is_healthy()
    assert etcd(wiped, "maintenance/status")["header"]["cluster_id"] == cluster_id


def test_replaces_the_dead_host_of_etcds_ca_in_one_run(client: Writer, tmp_path: Path) -> None:
    """The inventory contains the dead and the new host. The CA's key is restored from a backup to another host."""
    dead, new_authority, new = "etcd1", "etcd2", "etcd4"
    now = (new_authority, "etcd3", new)
    assert "etcd/ca.key" in pki_files(dead)
    eventually(is_healthy, "the cluster is healthy")
    key = host(dead).check_output(f"cat {PKI}/etcd/ca.key")
    lab("power-off", dead)
    lab("up", new)
    wait_for_quorum((new_authority, "etcd3"))
    host(new_authority).check_output(f"umask 077 && echo %s > {PKI}/etcd/ca.key", key)
    both, without = (tmp_path / name for name in ("both", "without"))

    def add_new_host(everything: dict[str, Any]) -> None:
        etcd_hosts = everything["children"]["etcd"]["hosts"]
        etcd_hosts[new] = etcd_hosts[dead]

    def remove_dead_host(everything: dict[str, Any]) -> None:
        add_new_host(everything)
        del everything["children"]["etcd"]["hosts"][dead]

    for folder in (both, without):
        folder.mkdir()
    run = succeed(recover(rewritten(both, add_new_host, INVENTORY)))
    assert f"{dead}: dead: no answer over SSH" in flat(run)
    assert etcd_is_healthy(now)
    assert set(pki_files(new)) == MEMBER_FILES
    expect_api_servers_of(now)
    assert set(succeed(playbook(inventory=rewritten(without, remove_dead_host, INVENTORY))).changed.values()) == {0}


def test_removes_a_running_host_and_its_files(client: Writer, tmp_path: Path) -> None:
    removed, remaining = "etcd4", ("etcd2", "etcd3")

    def add_new_host(everything: dict[str, Any]) -> None:
        etcd_hosts = everything["children"]["etcd"]["hosts"]
        etcd_hosts[removed] = etcd_hosts.pop("etcd1")

    inventory = rewritten(tmp_path, add_new_host, INVENTORY)
    run = succeed(playbook("-e", f"remove_node_name={removed}", inventory=inventory, book="playbooks/remove_node.yml"))
    assert removed in run.contacted
    assert etcd_is_healthy(remaining)
    expect_api_servers_of(remaining)
    assert host(removed).run(f"find {PKI} -type f").stdout == ""
    assert not host(removed).file("/var/lib/etcd/member").exists
