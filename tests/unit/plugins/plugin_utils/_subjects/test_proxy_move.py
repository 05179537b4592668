# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes get another mode of kube-proxy, and what the plan says about it."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import parse
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import proxy_mode
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details, Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.network import proxy_move

NAMES = ("a", "b", "c")
SOME = st.sets(st.sampled_from(NAMES))


def decide(present, wanted, *, waiting=(), ready=NAMES, in_run=NAMES, cni=(), release=""):
    nodes = {name: {"ready": name in ready} for name in NAMES}
    cluster = Observation(
        "", "", nodes=nodes, settings={"kube_proxy": present, "proxy_waiting": waiting}, network={"release": release}
    )
    looks = {name.upper(): Observation(name, "", machine={"cni": cni}) for name in in_run}
    return proxy_move.decide(wanted, parse("1.34.0"), cluster, looks)


@given(SOME, SOME, SOME, st.booleans())
def test_each_node_changes_now_or_is_reported(waiting, ready, in_run, begins):
    made = decide("mode: ipvs", "mode: nftables" * begins, waiting=waiting, ready=ready, in_run=in_run)
    due = {*NAMES} if begins else waiting
    assert {*made.hosts} == {name.upper() for name in due & ready & in_run}
    assert {*made.left} == due - (ready & in_run)
    assert any(made.warnings()) == bool(made.left if begins else due)


def test_name_of_the_default_and_a_removed_node_need_no_move():
    assert decide('mode: ""', "mode: iptables", waiting=["gone"]) == proxy_move.Move()


def test_other_settings_go_the_same_way_only_while_nodes_wait():
    texts = ("mode: ipvs", "mode: ipvs\noomScoreAdj: 1")
    assert not decide(*texts).hosts
    assert decide(*texts, waiting=["c"]).hosts == ("A", "B", "C")


@pytest.mark.parametrize(
    ("old", "new", "cni", "named"),
    [
        ("iptables", "nftables", [], {"127.0.0.1", "nodePortAddresses", "keepalived"}),
        ("ipvs", "nftables\nnodePortAddresses: [0.0.0.0/0]", ["10-calico.conflist"], {"keepalived", "Calico"}),
        ("nftables", "ipvs\nnftables: {masqueradeAll: true}", [], {"excludeCIDRs", "masqueradeAll"}),
        ("ipvs", "iptables\niptables: {masqueradeAll: true}", [], set()),
    ],
)
def test_plan_names_only_the_differences_of_this_change(old, new, cni, named):
    text = "\n".join(decide(f"mode: {old}", f"mode: {new}", cni=cni).lines())
    words = ("127.0.0.1", "nodePortAddresses", "keepalived", "Calico", "excludeCIDRs", "masqueradeAll")
    assert {word for word in words if word in text} == named


@pytest.mark.parametrize(
    ("fields", "version", "kernel", "hosts"),
    [
        ({}, "1.31.0", "5.13.0", []),
        ({}, "1.30.0", "5.4.0-200-generic", ["cluster", "w1"]),
        ({"featureGates": {"NFTablesProxyMode": True}}, "1.30.0", "", []),
        ({"mode": "iptables"}, "1.30.0", "4.18.0", []),
    ],
)
def test_nftables_needs_its_kernel_and_version(fields, version, kernel, hosts):
    nodes = {"w1": Observation("w1", "", machine={"kernel": kernel})}
    assert [one.host for one in proxy_move.unmet({"mode": "nftables", **fields}, parse(version), nodes)] == hosts


def test_failure_returns_to_the_last_configuration_that_has_worked():
    record = proxy_mode.begun({}, "first", ["a", "b"])
    assert proxy_mode.begun(record, "untried", ["a"]) == record
    assert proxy_mode.begun({**record, "passed": "true"}, "second", [])["former"] == "second"


@pytest.mark.parametrize(("release", "note"), [("v3.31.7", "does not change"), ("v3.32.1", "restarts"), ("", "3.32")])
def test_note_on_calico_depends_on_its_release(release, note):
    assert note in decide("", "mode: nftables", cni=["10-calico.conflist"], release=release).notes[-1]


@pytest.mark.parametrize(
    ("version", "mode", "manifests", "warns"),
    [
        ("1.34.0", "nftables", [], True),
        ("1.34.0", "iptables", [], False),
        ("1.36.0", "nftables", [], False),
        ("1.36.0", "nftables", ["own.yml"], True),
    ],
)
def test_new_cluster_warns_of_a_calico_that_may_not_follow_kube_proxy(version, mode, manifests, warns):
    details = Details(applied={"cluster_kube_proxy_configuration": {"mode": mode}})
    wanted = Wanted(parse(version), "", frozenset(), network="calico", details=details)
    assert any(proxy_move.new_calico(wanted, {"cluster_network_manifests": manifests})) == warns
