# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with 1.20 becomes self-hosted and gets its static pods back. The tests build on each other."""

from __future__ import annotations

import functools
import json
import re
from concurrent.futures import ThreadPoolExecutor

import pytest
from kubelab import settings
from only_control_planes import HOSTS, ONLY_CONTROL_PLANES, write_inventory
from release import RELEASE
from support import eventually, findings, host, lab, playbook, succeed

pytestmark = [
    pytest.mark.state(ONLY_CONTROL_PLANES),
    pytest.mark.skipif(RELEASE.minor != 20, reason="needs KUBERNETES_VERSION=1.20"),
]

BOOK = "playbooks/self_hosting.yml"
BACK = ("-e", "self_hosting_state=static_pods")
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout 5s --namespace kube-system"
KEPT = "/etc/kubernetes/kubeadm.ha-self-hosted"
OTHERS = {
    "site.yml": {},
    "recover.yml": {"recover_apply": True},
    "upgrade.yml": {},
    "reboot.yml": {},
    "certificates.yml": {"certificates_renew": True},
    "encryption.yml": {"encryption_action": "rotate"},
    "etcd_maintenance.yml": {},
    "remove_node.yml": {"remove_node_name": "any"},
    "plan.yml": {},
}


@pytest.fixture(scope="module")
def play(tmp_path_factory):
    return functools.partial(playbook, inventory=write_inventory(tmp_path_factory.mktemp("inventory")))


@pytest.fixture(scope="module")
def before(play):
    return manifests()


@pytest.fixture(scope="module")
def confirm(play, before):
    run = play(book=BOOK)
    assert (run.code != 0, run.changes) == (True, set())
    return "-e", re.search(r"self_hosting_confirm=\w{12}", run.output)[0]


def manifests():
    listing = "cd /etc/kubernetes; ls -A . manifests; sha256sum manifests/*; stat -c %a manifests/*"
    return {name: host(name).check_output(listing) for name in HOSTS}


def self_hosted():
    return [
        line for line in host(HOSTS[0]).check_output(f"{KUBECTL} get daemonsets,pods").splitlines() if "self-" in line
    ]


def reboot():
    lab("power-off", *HOSTS)
    lab("power-on", *HOSTS)


def interrupt(play, arguments, condition):
    """Kill the module on the second host as soon as this test of the shell is true there."""
    holder = "lslocks --noheadings --output PID,PATH | awk '/kubeadm-ha.lock/ {print $1}'"
    wait = f"timeout 600 sh -c 'until test {condition}; do sleep 0.1; done'"
    with ThreadPoolExecutor() as pool:
        killed = pool.submit(host(sorted(HOSTS)[1]).check_output, f"{wait} && kill -KILL $({holder})")
        run = play(*arguments, book=BOOK)
        killed.result()
    assert run.code != 0
    assert {name for name, _task in run.changes} == {min(HOSTS)}


def expect_daemon_sets(play, confirm):
    assert succeed(play(*confirm, book=BOOK)).changes
    for name in HOSTS:
        assert host(name).check_output("ls /etc/kubernetes/manifests") == "etcd.yaml"
        command = host(name).check_output("pgrep -a kube-apiserver")
        assert f"--advertise-address={settings.HOSTS[name].address} " in command
    eventually(lambda: sum("1/1" in line for line in self_hosted()) == 3 * len(HOSTS), "all pods are Ready")
    assert succeed(play(*confirm, book=BOOK)).changes == set()


def expect_refusals(play, *books):
    for book in books:
        run = play("-e", json.dumps(OTHERS[book]), book=f"playbooks/{book}")
        assert (book, run.code != 0, run.changes) == (book, True, set())
        assert "[SelfHosted]" in run.output, run.output
        assert BACK[1] in run.output


def expect_way_back(play, before):
    assert succeed(play(*BACK, book=BOOK)).changes
    assert manifests() == before
    assert self_hosted() == []
    assert succeed(play(*BACK, book=BOOK)).changes == set()


def test_check_mode_changes_nothing(play, confirm, before):
    assert {name for name, _task in succeed(play(*confirm, "--check", book=BOOK)).changes} == {*HOSTS}
    assert (manifests(), self_hosted()) == (before, [])


def test_each_api_server_runs_from_the_daemon_set_with_its_own_address(play, confirm):
    expect_daemon_sets(play, confirm)


def test_other_operations_refuse_and_health_names_it(play):
    expect_refusals(play, *OTHERS)
    report = play(book="playbooks/health.yml")
    assert re.findall(r"(?m)^Error: .* \[(\w+)]\. ", report.output) == ["SelfHosted"]
    assert "StaleEndpoint" not in findings(report)


def test_way_back(play, before):
    hosted = manifests()
    assert succeed(play(*BACK, "--check", book=BOOK)).changes
    assert manifests() == hosted
    expect_way_back(play, before)


def test_interrupted_run_continues(play, confirm):
    interrupt(play, confirm, f"-e {KEPT}/kube-apiserver.yaml")
    expect_refusals(play, "site.yml")
    expect_daemon_sets(play, confirm)


def test_way_back_after_a_reboot(play, before):
    reboot()
    expect_refusals(play, "site.yml", "recover.yml")
    assert host(HOSTS[0]).run(f"{KUBECTL} get nodes").rc != 0
    expect_way_back(play, before)


def test_interrupted_way_back_continues(play, confirm, before):
    succeed(play(*confirm, book=BOOK))
    interrupt(play, BACK, f"! -e {KEPT}")
    expect_refusals(play, "site.yml")
    expect_way_back(play, before)


def test_way_back_after_kubeadms_own_command_and_a_reboot(play, before):
    host(HOSTS[0]).check_output("kubeadm alpha selfhosting pivot --force")
    expect_refusals(play, "site.yml")
    reboot()
    expect_refusals(play, "recover.yml")
    expect_way_back(play, before)
    assert succeed(play()).changes == set()


def test_stopped_kubelet_is_refused_and_a_manifest_by_hand_is_not_lost(play, confirm, before):
    node, kept = host(HOSTS[1]), "/etc/kubernetes/kube-scheduler.yaml.by-hand"
    node.check_output("systemctl stop kubelet")
    run = play(*confirm, book=BOOK)
    node.check_output("systemctl start kubelet")
    assert (run.code != 0, run.changes, "kubelet: found a stopped one" in run.output) == (True, set(), True)
    succeed(play(*confirm, book=BOOK))
    node.check_output(f"sed '1i # mine' {KEPT}/kube-scheduler.yaml > /etc/kubernetes/manifests/kube-scheduler.yaml")
    succeed(play(*BACK, book=BOOK))
    assert node.check_output(f"head -n 1 {kept} && rm {kept}") == "# mine"
    assert manifests() == before


def test_reset_removes_a_self_hosted_cluster(play, confirm):
    succeed(play(*confirm, book=BOOK))
    succeed(play("-e", confirm[1].replace("self_hosting", "reset"), book="playbooks/reset.yml"))
    assert [name for name in HOSTS if host(name).run("pgrep kube-apiserver").rc == 0] == []
    succeed(play(book="playbooks/plan.yml"))
