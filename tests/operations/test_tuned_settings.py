# SPDX-License-Identifier: GPL-3.0-or-later
"""`site.yml` applies changed settings to a running cluster, host by host. Wrong settings stop at the first host.

The modules are control_plane_settings, kubelet_settings and kube_proxy_settings.
"""

from __future__ import annotations

import json
import re
import ssl
from collections.abc import Iterator
from typing import Any

import pytest
import yaml
from ansible.utils.vars import merge_hash
from kubelab.settings import HOSTS as LAB
from support import (
    CONTROL_PLANES,
    NODES,
    WARNINGS_OF_THE_MACHINE,
    Run,
    answers,
    beside_the_lab,
    eventually,
    host,
    playbook,
    succeed,
)
from traffic import Writer

from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

pytestmark = pytest.mark.state("stacked")

MANIFEST = "/etc/kubernetes/manifests/kube-apiserver.yaml"
NAME = "settings.example.com"
KEPT = {}


@pytest.fixture(scope="module", autouse=True)
def running() -> Iterator[None]:
    """The cluster, in which kube-apiserver has its usual lifetime of events."""
    yield
    assert answers()


def change(*argv: str, **variables: dict[str, Any]) -> Run:
    """The settings of the cluster stay in the inventory after a successful run, as a user's do."""
    given = merge_hash(KEPT, {f"cluster_{name}": value for name, value in variables.items()})
    run = playbook(*argv, "-e", json.dumps(beside_the_lab(**given)))
    if run.code == 0 and "--limit" not in argv:
        KEPT.update(given)
    return run


def api_server(lifetime: str) -> dict[str, Any]:
    return {"apiServer": {"certSANs": [NAME], "extraArgs": {"event-ttl": lifetime}}}


def flags(name: str) -> str:
    return host(name).file(MANIFEST).content_string


def test_flags_and_certificate_names_of_the_api_server() -> None:
    with Writer("settings") as writer:
        succeed(change(configuration=api_server("2h")))
        writer.goes_on()
    print(f"\nthe longest gap of the API was {writer.longest_gap:.1f} s")
    for name in CONTROL_PLANES:
        assert "--event-ttl=2h" in flags(name)
        assert NAME in x509.parse(ssl.get_server_certificate((LAB[name].address, 6443))).names


def test_a_second_run_changes_nothing() -> None:
    assert set(succeed(change(configuration=api_server("2h"))).changed.values()) == {0}


def test_wrong_value_stops_at_the_first_control_plane_and_the_old_manifest_comes_back() -> None:
    before = {name: flags(name) for name in CONTROL_PLANES}
    with Writer("wrong-settings") as writer:
        # The program reads this flag as text, and checks it later.
        run = change(configuration={"apiServer": {"extraArgs": {"tls-min-version": "VersionTLS99"}}})
        writer.goes_on()
    assert run.code != 0
    (failure,) = run.failures
    assert "[SettingsRejected]" in failure
    assert "VersionTLS99" in failure  # from the log of the API server
    assert {name: flags(name) for name in CONTROL_PLANES} == before
    assert set(succeed(change(configuration=api_server("2h"))).changed.values()) == {0}


def test_settings_of_all_other_components() -> None:
    configuration = {
        "controllerManager": {"extraArgs": {"concurrent-gc-syncs": "21"}},
        "scheduler": {"extraArgs": {"kube-api-qps": "51"}},
    }
    settings = {
        "configuration": configuration,
        "kubelet_configuration": {"maxPods": 123},
        "kube_proxy_configuration": {"conntrack": {"maxPerCore": 0, "tcpCloseWaitTimeout": "30m"}},
    }
    succeed(change(**settings))
    for name in NODES:
        assert yaml.safe_load(host(name).file("/var/lib/kubelet/config.yaml").content_string)["maxPods"] == 123
    eventually(answers, "the API answers")
    assert set(succeed(change(**settings)).changed.values()) == {0}


ETCD = "/etc/kubernetes/manifests/etcd.yaml"
KUBELET = "/var/lib/kubelet/config.yaml"
QUOTA = {"quota-backend-bytes": "8589934592"}


def etcd(folder, **more):
    return {"etcd": {"local": {"dataDir": folder, "extraArgs": {**QUOTA, **more}}}}


def test_flags_and_data_folder_of_etcd_change_while_a_client_writes():
    with Writer("etcd-settings") as writer:
        succeed(change(configuration=etcd("/var/lib/etcd-disk2")))
        writer.goes_on()
    print(f"\nthe longest gap of the API was {writer.longest_gap:.1f} s")
    assert not writer.lost()
    for name in CONTROL_PLANES:
        running = host(name).check_output("pgrep --list-full --exact etcd")
        assert "--quota-backend-bytes=8589934592" in running
        assert "--data-dir=/var/lib/etcd-disk2" in running
        assert host(name).check_output("ls -A /var/lib/etcd") == ""
    again = change(configuration=etcd("/var/lib/etcd-disk2"))
    assert (again.changes, "prepares it again" in again.output) == (set(), False)
    report = succeed(playbook(book="playbooks/health.yml")).output
    assert set(re.findall(r"Warning: cp.*? \[(\w+)]\. ", report)) <= WARNINGS_OF_THE_MACHINE


def test_member_gets_its_manifest_and_its_data_back_if_it_does_not_start():
    before = {name: host(name).file(ETCD).content_string for name in CONTROL_PLANES}
    refused = change(configuration=etcd("/var/lib/etcd-disk3", **{"no-such": "flag"}))
    assert ("flag provided but not defined: -no-such" in refused.output, refused.changes) == (True, set())
    with Writer("wrong-etcd-settings") as writer:
        run = change(configuration=etcd("/var/lib/etcd-disk3", **{"cipher-suites": "NO_SUCH"}))
        writer.goes_on()
    (failure,) = run.failures
    assert "[EtcdMemberUnhealthy]" in failure
    assert "NO_SUCH" in failure  # from its log
    assert not writer.lost()
    assert {name: host(name).file(ETCD).content_string for name in CONTROL_PLANES} == before
    for name in CONTROL_PLANES:  # each copy has all Secrets
        assert host(name).check_output("find /var/lib/etcd-disk* -maxdepth 1 -name 'member*'") == (
            "/var/lib/etcd-disk2/member"
        )
    succeed(change(configuration=etcd("/var/lib/etcd")))


def test_one_kubelet_gets_its_own_settings_and_loses_them_again():
    def most_pods(name):
        return yaml.safe_load(host(name).file(KUBELET).content_string).get("maxPods")

    usual, own = most_pods("w2"), {"node_kubelet_configuration": {"maxPods": 77}}
    succeed(change("--limit", "w1", **own))
    assert (most_pods("w1"), most_pods("w2")) == (77, usual)
    host("w1").check_output("kubeadm upgrade node phase kubelet-config --patches /etc/kubernetes/patches")
    assert most_pods("w1") == 77
    host("w1").check_output("systemctl restart kubelet")
    assert succeed(change("--limit", "w1", **own)).changes == set()
    succeed(change("--limit", "w1"))
    assert most_pods("w1") == usual
