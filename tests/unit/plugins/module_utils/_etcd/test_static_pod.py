# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd's static pod: its configuration for kubeadm, its manifest, and whether it can restart."""

from __future__ import annotations

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import static_pod as etcd_pod
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._node import static_pods

PLACE = etcd_pod.Place(name="etcd1", address="10.0.0.1")
# The manifest of kubeadm 1.20.2.
MANIFEST = """
apiVersion: v1
kind: Pod
spec:
  containers:
  - command:
    - etcd
    - --advertise-client-urls=https://10.0.0.1:2379
    - --data-dir=/var/lib/etcd
    - --initial-advertise-peer-urls=https://10.0.0.1:2380
    - --initial-cluster=etcd1=https://10.0.0.1:2380,etcd2=https://10.0.0.2:2380
    - --initial-cluster-state=new
    - --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379
    - --listen-peer-urls=https://10.0.0.1:2380
    - --name=etcd1
    - '--quoted=yes: it is'
    image: k8s.gcr.io/etcd:3.4.13-0
"""


def member(number: int, *, healthy: bool = True, learner: bool = False) -> Member:
    return Member(str(number), f"etcd{number}", (), (), learner, healthy=healthy)


def test_configuration_has_the_flags_of_the_first_start_and_of_the_user() -> None:
    description = etcd_pod.description(
        PLACE,
        {"etcd": {"local": {"imageTag": "3.4.13-0", "extraArgs": {"snapshot-count": "5000", "name": "ignored"}}}},
        "/run/containerd/containerd.sock",
        {"initial-cluster": "etcd1=https://10.0.0.1:2380", "initial-cluster-state": "new"},
    )
    local = description.cluster["etcd"]["local"]
    assert local["dataDir"] == "/var/lib/etcd"
    assert local["imageTag"] == "3.4.13-0"
    flags = local["extraArgs"]
    assert flags["snapshot-count"] == "5000"
    assert flags["name"] == "etcd1"
    assert flags["initial-cluster"] == "etcd1=https://10.0.0.1:2380"
    assert flags["listen-client-urls"] == "https://127.0.0.1:2379,https://10.0.0.1:2379"
    assert "data-dir" not in flags
    assert description.node["localAPIEndpoint"] == {"advertiseAddress": "10.0.0.1"}


@pytest.mark.parametrize("version", ["1.20.2", "1.28.0", "1.34.0"])
def test_configuration_is_valid_for_each_api_of_kubeadm(version: str) -> None:
    description = etcd_pod.description(PLACE, {}, None, {})
    documents = kubeadm_config.render_init(description, versions.parse(version))
    assert [document["kind"] for document in documents] == ["InitConfiguration", "ClusterConfiguration"]


def test_ipv6_address_has_brackets_in_urls() -> None:
    place = replace(PLACE, address="fd00::1", client_port=3379)
    assert place.client_url == "https://[fd00::1]:3379"
    assert place.flags()["listen-client-urls"] == "https://127.0.0.1:3379,https://[fd00::1]:3379"


def test_flags_are_read_from_the_manifest() -> None:
    flags = static_pods.flags_of(MANIFEST)
    assert flags["quoted"] == "yes: it is"
    assert etcd_pod.first_start_of(flags) == {
        "initial-cluster": "etcd1=https://10.0.0.1:2380,etcd2=https://10.0.0.2:2380",
        "initial-cluster-state": "new",
    }
    assert etcd_pod.moved(PLACE, flags) == []


@pytest.mark.parametrize(
    ("changes", "flag"),
    [
        ({"data_dir": "/srv/etcd"}, "--data-dir"),
        ({"client_port": 3379}, "--listen-client-urls"),
        ({"peer_port": 3380}, "--listen-peer-urls"),
        ({"address": "10.0.0.9"}, "--initial-advertise-peer-urls"),
        ({"name": "other"}, "--name"),
    ],
)
def test_settings_of_a_member_with_data_cannot_change(changes: dict[str, object], flag: str) -> None:
    problems = etcd_pod.moved(replace(PLACE, **changes), static_pods.flags_of(MANIFEST))
    assert any(flag in problem.subject for problem in problems)
    assert {problem.code for problem in problems} == {"FixedSetting"}


def test_restart_needs_a_quorum_of_the_others() -> None:
    assert membership.restart_problem(PLACE.name, [member(1), member(2), member(3)]) is None
    problem = membership.restart_problem(PLACE.name, [member(1), member(2), member(3, healthy=False)])
    assert problem is not None
    assert (problem.found, problem.expected) == ("1 healthy of 3 voters during the restart", "at least 2")
    assert membership.restart_problem(PLACE.name, [member(1), member(2)]) is not None


def test_unhealthy_or_single_member_can_restart() -> None:
    assert (
        membership.restart_problem(PLACE.name, [member(1, healthy=False), member(2), member(3, healthy=False)]) is None
    )
    assert membership.restart_problem(PLACE.name, [member(1)]) is None


@given(st.lists(st.tuples(st.booleans(), st.booleans()), min_size=2, max_size=7))
def test_allowed_restart_never_costs_the_quorum(kinds: list[tuple[bool, bool]]) -> None:
    members = [
        member(number, healthy=healthy, learner=learner and number > 1)
        for number, (healthy, learner) in enumerate(kinds, 1)
    ]
    voters = [one for one in members if not one.learner]
    before = sum(one.healthy for one in voters) * 2 > len(voters)
    after = sum(one.healthy and one.name != PLACE.name for one in voters) * 2 > len(voters)
    if len(voters) > 1 and before and not after:
        assert membership.restart_problem(PLACE.name, members) is not None
    if after:
        assert membership.restart_problem(PLACE.name, members) is None
