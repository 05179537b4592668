# SPDX-License-Identifier: GPL-3.0-or-later
"""The virtual IP is on one host and moves only when necessary. Addresses and router IDs in use are refused."""

from __future__ import annotations

import time
from pathlib import Path

import pytest
from pair import (
    API_SERVERS,
    API_UNITS,
    BALANCERS,
    GUARDED,
    SECRET,
    answered,
    build,
    checked,
    other,
    owner,
    owners,
    stopped,
    transitions,
    up,
)
from support import CANARY, ROOT, Run, eventually, host, lab, succeed

pytestmark = [pytest.mark.state("empty"), pytest.mark.usefixtures("hosts")]

KEEPALIVED = {(name, "kubeadm.ha.virtual_ip : Configure keepalived") for name in BALANCERS}
HAPROXY = {(name, "kubeadm.ha.load_balancer : Configure HAProxy") for name in BALANCERS}
# The virtual IP would have moved by then: after two failed checks, and three missing adverts of one second each.
SETTLED_SECONDS = 5.5


def states() -> list[list[str]]:
    return [transitions(name) for name in BALANCERS]


def settle() -> None:
    """Wait until both hosts are healthy and one has the virtual IP."""
    eventually(lambda: all(map(checked, BALANCERS)), "both hosts are healthy")
    owner()


def test_check_mode_reports_the_same_changes_as_the_run(checked_build: Run, other_router: None, pair: Run) -> None:
    assert checked_build.changes == pair.changes
    assert pair.changes > KEEPALIVED | HAPROXY


@pytest.fixture(scope="module")
def other_router(checked_build: Run) -> None:
    """The plan refuses a router ID that another keepalived uses, and an address that another machine has."""
    settings = ("interface host0", "virtual_router_id 10", "virtual_ipaddress {", "10.210.0.99/32", "}")
    conf = "\n".join(["vrrp_instance other {", *settings, "}", ""])
    machine = host("cp1")
    machine.check_output("printf %s %s > /etc/keepalived.conf", "%s", conf)
    eventually(lambda: machine.exists("keepalived"), "keepalived is installed")
    machine.check_output("systemd-run --unit=other keepalived --dont-fork --use-file /etc/keepalived.conf")
    eventually(lambda: " 10.210.0.99/" in machine.check_output("ip address"), "the other router has its address")
    bridge = Path("/sys/class/net/kubelab0/address").read_text().strip()
    asked = {"cluster_virtual_ip": "10.210.0.1", "cluster_control_plane_endpoint": "10.210.0.1:6443"}
    options = [f"{name}={value}" for name, value in {**asked, "cluster_virtual_router_id": "10"}.items()]
    run = build(*(part for option in options for part in ("-e", option)))
    machine.check_output("systemctl stop other")
    assert run.code != 0
    assert run.changes == set()
    text = " ".join(run.output.split())
    assert "cluster_virtual_router_id 10: found VRRP packets of 10.210.0.21 with router ID 10 on lb1, lb2" in text
    assert f"found in use by MAC address {bridge}, seen from lb1, lb2" in text


def test_one_host_has_the_virtual_ip_and_api_servers_answer_there(pair: Run) -> None:
    assert owner() in BALANCERS
    eventually(lambda: answered() in API_SERVERS.values(), "an API server answers at the virtual IP")


def test_checks_of_keepalived_do_not_fill_the_journal(pair: Run) -> None:
    settle()
    assert ":8405" not in host("lb1").check_output("journalctl --identifier haproxy --no-pager")


def test_second_run_completes_an_interrupted_one_and_changes_nothing_else(pair: Run) -> None:
    settle()
    at, before = owner(), states()
    host(at).check_output("touch /etc/keepalived/keepalived.conf")
    assert succeed(build()).changes == {change for change in KEEPALIVED if change[0] == at}
    assert succeed(build()).changes == set()
    assert (owners(), states()) == ([at], before)


@pytest.mark.parametrize("path", sorted((ROOT / "tests/unit/fixtures/keepalived").glob("*.conf")), ids=lambda p: p.stem)
def test_keepalived_accepts_the_rendered_configurations(pair: Run, path: Path) -> None:
    """After the test, keepalived sends itself SIGTERM; see ``systemd.Service``."""
    text = path.read_text().replace("eth0", "host0")
    command = "printf %s %s > /tmp/case.conf; trap '' TERM; keepalived --config-test -f /tmp/case.conf"
    tested = host("lb1").run(command, "%s", text)
    assert tested.rc == 0, tested.stderr


def test_virtual_ip_stays_with_a_slow_api_server(pair: Run) -> None:
    settle()
    before = states()
    slow = f"/run/slow-{API_SERVERS['cp1']}"
    host("cp1").check_output(f"touch {slow}")
    try:
        eventually(lambda: all(up(name) == {"cp2"} for name in BALANCERS), "HAProxy does not use the slow API server")
        eventually(lambda: answered() == API_SERVERS["cp2"], "the other API server answers")
        assert all(map(checked, BALANCERS))
    finally:
        host("cp1").check_output(f"rm {slow}")
    assert states() == before


def test_virtual_ip_stays_without_any_api_server(pair: Run) -> None:
    settle()
    at, before = owner(), states()
    with stopped(API_UNITS, "cp1"):
        eventually(lambda: not any(map(checked, BALANCERS)), "both checks fail")
        time.sleep(SETTLED_SECONDS)
        assert (owners(), states()) == ([at], before)


def test_virtual_ip_stays_when_services_reload_changed_files(pair: Run, request: pytest.FixtureRequest) -> None:
    settle()
    at, before = owner(), states()
    run = request.getfixturevalue("guarded")
    assert run.changes == KEEPALIVED | HAPROXY
    assert (owners(), states()) == ([at], before)
    assert succeed(build(*GUARDED)).changes == set()


def test_only_the_configuration_file_contains_the_password(
    guarded: Run, tmp_path_factory: pytest.TempPathFactory
) -> None:
    for name in BALANCERS:
        held = host(name).file("/etc/keepalived/authentication.conf")
        assert SECRET in held.content_string
        assert (held.mode, held.user) == (0o600, "root")
    CANARY.known.secret("password", SECRET.encode())
    found = CANARY.search(tmp_path_factory.getbasetemp())
    assert [line for line in found if "/etc/keepalived/authentication.conf: password" not in line] == []


def test_virtual_ip_leaves_a_host_without_haproxy_and_does_not_move_back(guarded: Run) -> None:
    """HAProxy listens only on the virtual IP, also on the host that does not have it."""
    settle()
    old = owner()
    with stopped("haproxy", old):
        eventually(lambda: owners() == [other(old)], "the virtual IP moves")
        eventually(lambda: answered() is not None, "an API server answers at the virtual IP")
    eventually(lambda: checked(old), "the host is healthy again")
    before = transitions(old)
    time.sleep(SETTLED_SECONDS)
    assert (owners(), transitions(old)) == ([other(old)], before)


def test_virtual_ip_leaves_a_host_without_power_and_does_not_move_back(guarded: Run) -> None:
    settle()
    old = owner()
    lab("power-off", old)
    try:
        eventually(lambda: owners(other(old)) == [other(old)], "the virtual IP moves")
        eventually(lambda: answered() is not None, "an API server answers at the virtual IP")
    finally:
        lab("power-on", old)
    eventually(lambda: checked(old), "the host is healthy again")
    time.sleep(SETTLED_SECONDS)
    assert owners() == [other(old)]


def test_run_without_a_password_removes_it(guarded: Run) -> None:
    settle()
    at = owner()
    assert succeed(build()).changes == KEEPALIVED | HAPROXY
    assert [host(name).file("/etc/keepalived/authentication.conf").exists for name in BALANCERS] == [False, False]
    assert owners() == [at]
