# SPDX-License-Identifier: GPL-3.0-or-later
"""Which changes of the pod network change_network.yml makes, in which order, and when it refuses."""

import ipaddress
import json
from dataclasses import asdict, replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import calico_pools, node_side, policy_suspension
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import FORMER, NEXT, NetworkChange, without
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import advice
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import calico, pod_network, subnets
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts.release import Release
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.machine_needs import Needs
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details, Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.change_network import sides
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.change_network.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.change_network.request import (
    ClusterNetwork,
    Request,
    WantedNetwork,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore import networks
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore.source import Source
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import unfinished
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.charts import chart_steps

HOSTS = ("cp1", "w1", "w2")
SUBNET, CLUSTER_ID = "10.244.0.0/16", "0123456789ab"
FILES = {"bridge": "10-bridge.conflist", "flannel": "10-flannel.conflist", "calico": "10-calico.conflist"}
POOL = {"name": "default-ipv4-ippool", "spec": {"cidr": SUBNET, "ipipMode": "Always", "natOutgoing": True}}
CILIUM = Release("cilium", "kube-system", "cilium", values={"ipam": {"mode": "kubernetes"}}, is_network=True)
AGENTS = {
    "apiVersion": "apps/v1",
    "kind": "DaemonSet",
    "metadata": {"name": "calico-node", "namespace": "kube-system"},
    "spec": {"template": {"spec": {"containers": [{"image": "calico/node:v3.31.7"}]}}},
}


def asked(running, wanted, *, shown=None, moved=(), nodes=None, machine=None, pods=SUBNET, settings=None, **more):
    """A healthy cluster. A network is a name, or a name and a mode such as ``calico ipip``."""
    (name, _space, running_mode), (network, _space, mode) = running.partition(" "), wanted.partition(" ")
    known = {
        host: {"ready": True, "control_plane": host == "cp1", "address": host, "pod_cidr": f"10.244.{number}.0/24"}
        for number, host in enumerate(HOSTS)
    }
    known |= {host: known.get(host, known["w1"]) | fields for host, fields in (nodes or {}).items()}
    record = {"network": name, "objects": [] if name == "bridge" else [f"DaemonSet.apps kube-system/{name}"]}
    record |= {"pool_modes": [running_mode], "release": "v3.31.7"} if running_mode else {}
    members = (Member("cp1", "cp1", (), ("https://cp1:2379",), False, healthy=True),)
    of_api = {"api_answers": True, "nodes": known, "members": members, "network": record, "ca": CLUSTER_ID * 5}
    of_api["subnets"] = {"cluster_pod_subnet": more.pop("running_pods", pods)}

    def observe(host):
        files = [FILES.get(name, "05-cilium.conflist"), *([node_side.FILES[NEXT]] if host in moved else [])]
        own = {"has_run": True, "endpoint_answers": True, "machine": {"cni": sorted(files), **(machine or {})}}
        return Observation(host, host, endpoint_addresses=("192.0.2.10",), **own, **(of_api if host == "cp1" else {}))

    state = State(
        Wanted(
            versions.parse("1.34.3"),
            "vip:6443",
            control_plane=frozenset(HOSTS[:1]),
            workers=frozenset(HOSTS[1:]),
            scope=frozenset(HOSTS),
            pods=subnets.parse(pods),
            network=network,
            needs=Needs(network=network, calico_mode=mode),
            details=more.pop("details", Details()),
        ),
        {host: observe(host) for host in HOSTS},
    )
    config = {"kind": "ConfigMap", "metadata": {"name": "cilium-config"}, "data": settings or {}}
    objects = WantedNetwork([config], CILIUM, "digest") if network == "cilium" else WantedNetwork([AGENTS])
    of_calico = {"calico_pools": [POOL], "calico_blocks": ["10.244.255.64/26"]} if name == "calico" else {}
    return Request(state, {"cp1": ClusterNetwork(**of_calico | (shown or {}))}, objects, **more)


def planned(*networks, **more):
    return plan(asked(*networks, **more), check_mode=False)


def refusals(*networks, **more):
    return [(problem.subject, problem.code) for problem in planned(*networks, **more).refusals]


def begun(running="bridge", wanted="calico vxlan", **fields):
    return {**planned(running, wanted).values["change"], **fields}


@pytest.mark.parametrize(
    ("running", "wanted"),
    [
        ("bridge", "calico vxlan"),
        ("bridge", "cilium"),
        ("flannel", "calico vxlan"),
        ("flannel", "cilium"),
        ("calico vxlan", "cilium"),
        ("calico ipip", "calico vxlan"),
    ],
)
def test_workers_move_first_and_the_former_network_goes_last(running, wanted):
    made = planned(running, wanted)
    assert made.values["turns"]["hosts"] == ["w1", "w2", "cp1"]
    assert made.values["turns"]["drains"] == [["w1"], ["w2"], ["cp1"]]
    refuses_policies = [] if running == "calico ipip" else ["let"]
    verbs = ["run", *refuses_policies, "drain", "drain", "drain", "remove"]
    assert [change.action.split()[0] for change in made.changes][: len(verbs)] == verbs


@pytest.mark.parametrize(
    ("running", "wanted", "subject"),
    [
        ("bridge", "flannel", "cluster_network"),
        ("cilium", "calico vxlan", "cluster_network"),
        ("calico vxlan", "calico ipip", "cluster_network"),
        ("calico vxlan", "bridge", "cluster_network"),
        ("bridge", "calico", "cluster_calico_mode"),
        ("flannel", "calico ipip", "cluster_calico_mode"),
    ],
)
def test_other_changes_are_refused(running, wanted, subject):
    assert refusals(running, wanted) == [(subject, "NetworkChange")]


@pytest.mark.parametrize(
    ("wanted", "state", "subject"),
    [
        ("cilium", {"pods": f"{SUBNET},fd00::/56"}, "cluster_pod_subnet"),
        ("cilium", {"settings": {"routing-mode": "native"}}, "release kube-system/cilium"),
        ("cilium", {"shown": {"felix_features": ["wireguardEnabled"]}}, "Calico"),
        ("cilium", {"nodes": {"w2": {"ready": False}}}, "node w2"),
        ("cilium", {"nodes": {"unlisted": {}}}, "node unlisted"),
        ("cilium", {"nodes": {"batch-1": {"pool": "batch"}}}, "pool batch"),
        ("calico vxlan", {"shown": {"calico_pools": [POOL, POOL]}}, "IPPool objects"),
    ],
)
def test_obstacle_is_named(wanted, state, subject):
    assert refusals("calico ipip", wanted, **state) == [(subject, "NetworkChange")]


def test_cluster_with_the_network_of_the_inventory_has_no_step():
    made = planned("calico vxlan", "calico")
    assert (made.changes, made.groups, list(made.refusals)) == ([], {}, [])


def test_preview_has_the_same_steps_and_no_play():
    preview = plan(asked("bridge", "cilium"), check_mode=True)
    assert (preview.changes, preview.groups) == (planned("bridge", "cilium").changes, {})


def test_canary_keeps_the_former_network_also_if_it_is_the_last_node():
    canary = planned("bridge", "calico vxlan", max_nodes="1")
    last = planned("bridge", "calico vxlan", max_nodes="1", shown={"record": begun()}, moved=["w1", "w2"])
    assert [made.values["turns"]["hosts"] for made in (canary, last)] == [["w1"], ["cp1"]]
    assert not any("change_network_end" in groups for made in (canary, last) for groups in made.groups.values())


def test_each_node_is_tested_against_a_moved_and_an_unmoved_one():
    witnesses = planned("bridge", "cilium").values["witnesses"]
    assert {host: [*names] for host, names in witnesses.items()} == {"w1": ["w2"], "w2": ["w1", "cp1"], "cp1": ["w2"]}


@pytest.mark.parametrize(
    "state", [{"nodes": {"w1": {"drained": True}}}, {"shown": {"nodes_with_pods": {FORMER: ["w1"]}}}]
)
def test_half_moved_node_is_moved_again_within_the_approved_plan(state):
    state = {**state, "shown": {"record": begun(), **state.get("shown", {})}}
    rest = planned("bridge", "calico vxlan", moved=["w1", "w2"], **state)
    assert rest.values["turns"]["hosts"] == ["w1", "cp1"]
    assert {*rest.changes} < {*planned("bridge", "calico vxlan").changes}


def test_way_back_installs_nothing_and_needs_nothing_of_the_next_network():
    back = planned("bridge", "bridge", shown={"record": begun(wanted="cilium")}, moved=["w1", "cp1"])
    assert back.values["turns"]["hosts"] == ["cp1", "w1"]
    assert back.values["witnesses"] == {"cp1": {"w2": "w2"}, "w1": {"cp1": "cp1"}}
    assert back.values["uninstall"]["name"] == "cilium"
    assert "change_network_install" not in back.groups["w1"]


@pytest.mark.parametrize(("leaving", "wanted"), [(FORMER, "bridge"), (NEXT, "calico vxlan"), ("", "cilium")])
def test_network_that_is_being_removed_or_a_third_one_is_refused(leaving, wanted):
    assert refusals("bridge", wanted, shown={"record": begun(leaving=leaving)}) == [
        ("cluster_network", "NetworkChange")
    ]


def test_plan_asks_for_a_second_subnet_and_gives_it_to_kubeadm_at_the_end():
    (problem,) = planned("bridge", "cilium", pods="10.244.0.0/22").refusals
    assert "uses 10.244.4.0/22, set cluster_pod_subnet to 10.244.0.0/21" in problem.action
    larger = {"pods": "10.244.0.0/21", "running_pods": "10.244.0.0/22"}
    made = planned("bridge", "cilium", **larger)
    assert made.values["change"]["ranges"] == ["10.244.5.0/24", "10.244.6.0/23"]
    assert made.values["settings"]["cluster"] == {"networking": {"podSubnet": "10.244.0.0/21"}}
    assert "change_network_subnet" in made.groups["cp1"]

    back = {"shown": {"record": made.values["change"]}, "running_pods": "10.244.0.0/22"}
    assert refusals("bridge", "bridge", pods="10.244.0.0/21", **back) == [("cluster_pod_subnet", "FixedSetting")]
    assert planned("bridge", "bridge", pods="10.244.0.0/22", **back).values["settings"] == {}

    of_host = {"networks": [{"kind": "address", "network": "10.244.4.0/24", "device": "eth1", "protocol": ""}]}
    assert {code for _subject, code in refusals("bridge", "cilium", machine=of_host, **larger)} == {"SubnetOverlap"}


@pytest.mark.parametrize(("wanted", "pods"), [("cilium", "10.245.0.0/16"), ("bridge", "10.244.0.0/15")])
def test_subnet_changes_in_no_other_way(wanted, pods):
    assert refusals("bridge", wanted, pods=pods, running_pods=SUBNET) == [("cluster_pod_subnet", "FixedSetting")]


def test_policies_need_consent_once():
    shown = {"policies": ["shop/closed"], "own_objects": {"calico": ["GlobalNetworkPolicy deny"]}}
    assert refusals("calico vxlan", "cilium", shown=shown) == [
        ("NetworkPolicy objects", "Confirmation"),
        ("objects of Calico with vxlan", "Confirmation"),
    ]
    assert refusals("calico vxlan", "cilium", shown=shown, confirm="yes") == [
        ("change_network_confirm", "Confirmation")
    ]
    confirmed = planned("calico vxlan", "cilium", shown=shown, confirm=CLUSTER_ID)
    assert "delete GlobalNetworkPolicy deny" in [change.action for change in confirmed.changes]

    shown["record"] = confirmed.values["change"]
    assert refusals("calico vxlan", "cilium", shown=shown) == []
    shown["own_objects"] = {"calico": ["GlobalNetworkPolicy later"]}
    assert refusals("calico vxlan", "cilium", shown=shown) == [("objects of Calico with vxlan", "Confirmation")]


def test_canary_says_that_it_suspends_the_policies_of_calico():
    shown = {"own_objects": {"calico": ["GlobalNetworkPolicy deny"]}}
    assert ("NetworkPolicy objects", "Confirmation") in refusals("calico vxlan", "cilium", shown=shown)
    canary = planned("calico vxlan", "cilium", shown=shown, confirm=CLUSTER_ID, max_nodes="1")
    assert "do not apply" in canary.values["summary"]


@pytest.mark.parametrize(
    ("name", "spec", "is_refused"),
    [
        ("GlobalNetworkPolicy a", {}, False),
        ("GlobalNetworkPolicy a", {"tier": "default", "order": 100}, False),
        ("GlobalNetworkPolicy a", {"order": 0}, True),
        ("NetworkPolicy.crd.projectcalico.org shop/a", {"tier": "security"}, True),
        ("AdminNetworkPolicy a", {}, True),
        ("ClusterNetworkPolicy a", {"tier": "Baseline"}, False),
        ("GlobalNetworkSet a", {}, False),
    ],
)
def test_policy_that_would_drop_the_packets_of_moved_pods_is_refused(name, spec, is_refused):
    shown = {"not_suspendable": [name] if policy_suspension.comes_first(name, spec) else []}
    assert bool(refusals("calico vxlan", "cilium", shown=shown)) == is_refused


def test_repeated_canary_keeps_the_way_back():
    again = planned("bridge", "calico vxlan", max_nodes="1", shown={"record": begun()}, moved=HOSTS)
    assert not any("change_network_end" in groups for groups in again.groups.values())


@pytest.mark.parametrize(
    "values", [{"tunnelPort": 0}, {"ipam": {"operator": {"clusterPoolIPv4PodCIDRList": ["10.0.0.0/8"]}}}]
)
def test_copied_defaults_of_cilium_are_refused(values):
    request = asked("flannel", "cilium")
    network = replace(request.network, release=replace(CILIUM, values=values))
    (problem,) = plan(replace(request, network=network), check_mode=False).refusals
    assert problem.action.startswith("Remove this setting")


def test_calico_keeps_its_policies_in_another_mode():
    shown = {"policies": ["shop/closed"], "own_objects": {"calico": ["GlobalNetworkPolicy deny"]}}
    assert refusals("calico ipip", "calico vxlan", shown=shown) == []


def test_firewall_has_the_ports_of_both_networks_until_the_end():
    machine = {"services": ["ufw"], "blocked": ["8473/udp"]}
    assert refusals("flannel", "cilium", machine=machine) == [("ufw", "Firewalld")] * len(HOSTS)
    opened = planned("flannel", "cilium", machine=machine, details=Details(open_firewalls=frozenset(HOSTS)))
    tunnels = {
        stage: sorted({"8472/udp", "8473/udp"}.intersection(options["ports"]))
        for stage, options in opened.values["firewalls"]["w1"].items()
    }
    assert tunnels == {"both": ["8472/udp", "8473/udp"], "final": ["8473/udp"]}


@pytest.mark.parametrize(("of_pods", "mtu"), [(1410, 1460), (1450, 1500), (1500, 1500), (0, 1500)])
def test_pods_of_cilium_send_no_larger_packets_than_the_former_ones(of_pods, mtu):
    machine = {"link": {"mtu": 1500}, "pod_mtu": of_pods}
    installation = planned("calico vxlan", "cilium", machine=machine).values["installation"]
    assert installation["beside"]["chart"]["overrides"]["MTU"] == mtu
    assert "MTU" not in installation["final"]["chart"]["overrides"]


def test_cilium_keeps_its_addresses_and_its_port_in_later_runs():
    kept = planned("flannel", "cilium").values["change"]["cilium_values"]

    def for_helm(release):
        overrides = chart_steps.Step(release, chart_steps.UPGRADE, "").as_dict(kept)["overrides"]
        return json.loads(replace(release, overrides=overrides).for_helm)

    values = for_helm(CILIUM)
    assert (values["ipam"]["mode"], values["tunnelPort"]) == ("cluster-pool", 8473)
    assert values["ipam"]["operator"]["clusterPoolIPv4PodCIDRList"] == [SUBNET]
    assert for_helm(replace(CILIUM, values={**CILIUM.values, "tunnelPort": 9000}))["tunnelPort"] == 9000


@given(st.sets(st.integers(0, 63), max_size=40), st.integers(1, 16))
def test_each_node_gets_a_range_that_the_former_network_does_not_use(blocks, nodes):
    subnet = ipaddress.ip_network("10.244.0.0/20")
    used = [block for number, block in enumerate(subnet.subnets(new_prefix=26)) if number in blocks]
    if 16 - len({number // 4 for number in blocks}) < nodes:
        with pytest.raises(Refusal, match="SubnetSize"):
            sides.free_ranges(str(subnet), map(str, used), 24, nodes)
        return
    chosen = sides.free_ranges(str(subnet), map(str, used), 24, nodes)
    ranges, rest = ([*map(ipaddress.ip_network, texts)] for texts in (chosen, without(str(subnet), chosen)))
    assert sum(part.num_addresses for part in ranges) >= 256 * nodes
    assert all(any(block.subnet_of(part) for part in rest) for block in used)
    assert [*ipaddress.collapse_addresses(ranges + rest)] == [subnet]
    assert sum(part.num_addresses for part in ranges + rest) == subnet.num_addresses


def test_calico_gives_out_no_other_address_of_a_second_subnet():
    values = planned("bridge", "calico vxlan", pods="10.244.0.0/20", running_pods="10.244.0.0/22").values
    (reservation,) = values["installation"]["beside"]["manifests"]["instead_of_record"]
    parts = [*reservation["spec"]["reservedCIDRs"], *values["change"]["ranges"]]
    assert [*map(str, ipaddress.collapse_addresses(map(ipaddress.ip_network, parts)))] == ["10.244.0.0/20"]


def test_pools_of_calico_keep_their_settings_and_differ_only_in_the_mode():
    change = NetworkChange.of(begun("calico ipip"))
    assert calico_pools.whole(change, FORMER)["spec"] == POOL["spec"]
    for side, tunnels in ((FORMER, ("Always", None)), (NEXT, ("Never", "Always"))):
        specs = [pool["spec"] for pool in calico_pools.parts(change, side)]
        assert {(spec["ipipMode"], spec.get("vxlanMode"), spec["natOutgoing"]) for spec in specs} == {(*tunnels, True)}
    assert change.side_of("10.244.255.70") == FORMER


def test_other_playbooks_name_this_one():
    of_network = pod_network.check_record("cilium", (), {"network": "bridge"})[0]
    of_mode = calico.check_running("vxlan", {"pool_modes": ["ipip"]}, has_run=True)
    work = unfinished.network_change(Observation("", "", network={"change": begun()}))
    for problems, unfinished_work in ((of_network, []), (of_mode, []), (work[0].problems, work)):
        assert advice.after("plan", problems, unfinished_work).playbook == "change_network"
    assert advice.after("plan", pod_network.check_record("bridge", (), {"network": "cilium"})[0], []) is None


@pytest.mark.parametrize(
    ("source", "files", "removed"),
    [
        (Source(network="bridge"), ["10-bridge.conflist"], None),
        (Source(network="bridge"), ["05-cilium.conflist"], ["cilium"]),
        (Source(network="bridge"), ["10-bridge.conflist", "10-calico.conflist"], ["calico"]),
        (Source(network="calico"), [node_side.FILES[NEXT], "10-calico.conflist"], []),
        (Source(network="bridge", network_change=begun()), [node_side.FILES[NEXT], "10-calico.conflist"], None),
        (Source(network="manifest"), ["10-calico.conflist"], None),
    ],
)
def test_restore_removes_the_networks_that_its_snapshot_lacks(source, files, removed):
    node = Observation("w1", "w1", machine={"cni": files})
    assert networks.removal(asked("bridge", "bridge").state.wanted, source, node).get("other_networks") == removed


@pytest.mark.parametrize(
    ("source", "wanted", "is_refused"),
    [
        (Source(network="bridge"), "calico vxlan", True),
        (Source(network="calico", calico_mode="ipip"), "calico vxlan", True),
        (Source(network="bridge", network_change=begun()), "calico vxlan", False),
        (Source(network="bridge", network_change=begun()), "bridge", False),
        (Source(network="bridge", network_change=begun()), "cilium", True),
    ],
)
def test_restore_needs_a_network_of_its_snapshot_in_the_inventory(source, wanted, is_refused):
    assert bool(networks.refusals(asked("bridge", wanted).state.wanted, source)) == is_refused


def test_record_survives_json():
    change = NetworkChange.of(begun("flannel", "cilium"))
    assert NetworkChange.of(json.loads(json.dumps(asdict(change)))) == change


def test_worker_that_does_not_answer_has_to_start_or_to_leave():
    request = asked("bridge", "calico vxlan")
    silent = State(request.state.wanted, {**request.state.seen, "w1": None})
    (problem,) = plan(replace(request, state=silent), check_mode=False).refusals
    assert problem.action.endswith("Start the host, or remove its node with remove_node.yml.")
