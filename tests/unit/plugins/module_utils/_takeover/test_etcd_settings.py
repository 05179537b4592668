# SPDX-License-Identifier: GPL-3.0-or-later
"""The module kubespray_etcd loses no setting, and moves only an etcd that can be a stacked one."""

from __future__ import annotations

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import cluster_facts
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover import etcd_settings

ADDRESSES = ["192.0.2.11", "192.0.2.12", "192.0.2.13"]
FLAGS = etcd_settings.flags_of(
    "ETCD_DATA_DIR=/data\nETCD_ELECTION_TIMEOUT=5000\nETCD_LOG_LEVEL='info'\nETCDCTL_KEY=/key\n"
    "ETCD_ADVERTISE_CLIENT_URLS=https://192.0.2.11:2379\nETCD_INITIAL_ADVERTISE_PEER_URLS=https://192.0.2.11:2380\n"
)


@pytest.mark.parametrize("api", ["v1beta3", "v1beta4"])
def test_configuration_keeps_data_settings_and_all_other_fields(api):
    before = f"apiVersion: kubeadm.k8s.io/{api}\netcd:\n  external:\n    endpoints:\n    - https://a:2379\nkind: K\n"
    given = {"dataDir": "/other", "extraArgs": {"log-level": "\\1: debug"}}
    after = etcd_settings.stacked(before, etcd_settings.local(FLAGS, given))
    flags = {"election-timeout": "5000", "log-level": "\\1: debug"}
    wanted = flags if api == "v1beta3" else [{"name": name, "value": value} for name, value in flags.items()]
    local = {"dataDir": "/data", "extraArgs": wanted}
    assert yaml.safe_load(after) == {**yaml.safe_load(before), "etcd": {"local": local}}
    assert cluster_facts.cluster_etcd(after)["topology"] == "stacked"


def test_another_address_and_an_unknown_flag_are_refused():
    def found(address=ADDRESSES[0], given=(), **more):
        return len([*etcd_settings.check_service("cp1", address, FLAGS | more, {"extraArgs": dict(given)})])

    assert (found(), found("192.0.2.99"), found(own="1"), found(own="1", given={"own": "1"})) == (0, 2, 1, 0)


@pytest.mark.parametrize(
    ("of_members", "of_nodes", "hosts", "codes"),
    [
        (ADDRESSES, ADDRESSES, 3, []),
        (ADDRESSES, ADDRESSES, 2, ["HostLeftOut"]),
        (ADDRESSES[:2], ADDRESSES[:2], 2, ["EtcdTakeOver"]),
        (ADDRESSES, [*ADDRESSES[:2], "192.0.2.14"], 3, ["EtcdTakeOver"]),
    ],
)
def test_each_control_plane_needs_one_of_three_members(of_members, of_nodes, hosts, codes):
    members = [Member(one, one, (f"https://{one}:2380",), (), learner=False) for one in of_members]
    assert [one.code for one in etcd_settings.check_members(members, of_nodes, hosts)] == codes


def test_image_keeps_the_minor_version():
    assert [len([*etcd_settings.check_image("cp1", tag, "3.5.26")]) for tag in ("v3.5.30", "3.6.5-0")] == [0, 1]
