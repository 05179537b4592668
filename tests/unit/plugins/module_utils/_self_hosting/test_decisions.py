# SPDX-License-Identifier: GPL-3.0-or-later
"""The template for all control planes, the steps of both directions, and the signs of a self-hosted host."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._node import self_hosted
from ansible_collections.kubeadm.ha.plugins.module_utils._self_hosting import daemon_sets
from ansible_collections.kubeadm.ha.plugins.module_utils._self_hosting.decisions import (
    COMPONENTS,
    Observation,
    to_daemon_sets,
    to_static_pods,
)
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

ID = "3f8a6c01d2e4"
API, MANAGER, SCHEDULER = COMPONENTS
ADDRESSES = {"cp1": "10.0.0.1", "cp2": "10.0.0.11"}
IMAGE = "registry.example/any:v1.20.3"


def mirror(node, address, *flags):
    container = {
        "image": IMAGE,
        "command": ["program", f"--advertise-address={address}", *flags],
        "livenessProbe": {"httpGet": {"host": address, "port": 6443}},
    }
    metadata = {"annotations": {"kubernetes.io/config.hash": f"digest-{node}"}}
    return {"metadata": metadata, "spec": {"nodeName": node, "containers": [container]}}


def container(daemon_set):
    return daemon_set["spec"]["template"]["spec"]["containers"][0]


MIRRORS = {node: mirror(node, address) for node, address in ADDRESSES.items()}
MANIFEST = pod_with("--advertise-address=10.0.0.1", image=IMAGE)
NODES = {node: {"ready": True, "address": address} for node, address in ADDRESSES.items()}
SETS = {pod: daemon_sets.build(pod, MIRRORS, ADDRESSES) for pod in COMPONENTS}
STATIC = Observation(
    "cp1",
    ID,
    20,
    dict.fromkeys(COMPONENTS, MANIFEST),
    ready=True,
    nodes=NODES,
    mirrors=dict.fromkeys(COMPONENTS, MIRRORS),
)
HOSTED = replace(STATIC, manifests={}, kept=COMPONENTS, hosted=COMPONENTS, daemon_sets=SETS, pods={"cp1": COMPONENTS})
REBOOTED = Observation("cp1", ID, 20, {}, kept=COMPONENTS, hosted=COMPONENTS)
BY_HAND = Observation("cp1", ID, None, {}, hosted=COMPONENTS)


def with_metadata(**metadata):
    return {pod: {**one, "metadata": {**one["metadata"], **metadata}} for pod, one in SETS.items()}


@given(
    st.sampled_from([4, 6]).flatmap(
        lambda v: st.lists(st.ip_addresses(v=v).map(str), min_size=1, max_size=5, unique=True)
    )
)
def test_each_node_gets_its_own_flags_and_probes_from_the_template(found):
    addresses = {f"cp{number}": address for number, address in enumerate(found)}

    def flags(address):
        own = f"[{address}]" if ":" in address else address
        return f"--etcd-servers=https://{own}:2379", f"--shared={','.join(found)}"

    mirrors = {node: mirror(node, address, *flags(address)) for node, address in addresses.items()}
    made = container(daemon_sets.build(API, mirrors, addresses))
    assert made["env"] == [{"name": "HOST_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}}]
    for node, address in addresses.items():
        expanded = [word.replace("$(HOST_IP)", address) for word in made["command"]]
        assert expanded == mirrors[node]["spec"]["containers"][0]["command"]
        assert made["livenessProbe"]["httpGet"].get("host", address) == address


def test_address_that_begins_like_the_nodes_stays():
    mirrors = {node: mirror(node, address, f"--servers={address},10.0.0.111") for node, address in ADDRESSES.items()}
    assert container(daemon_sets.build(API, mirrors, ADDRESSES))["command"][-1] == "--servers=$(HOST_IP),10.0.0.111"


@pytest.mark.parametrize(
    ("other", "subject"),
    [
        (mirror("cp2", "10.0.0.11", "--token=secret2"), "--token"),
        (mirror("cp2", "10.0.0.11", "--token=secret1", "--v=4"), "--v"),
        (mirror("cp2", "192.0.2.2", "--token=secret1"), "--advertise-address"),
        (json.loads(json.dumps(mirror("cp2", "10.0.0.11", "--token=secret1")).replace("1.20.3", "1.20.2")), "image"),
    ],
)
def test_other_differences_are_refused_without_their_values(other, subject):
    with pytest.raises(Refusal) as refusal:
        daemon_sets.build(API, {"cp1": mirror("cp1", "10.0.0.1", "--token=secret1"), "cp2": other}, ADDRESSES)
    (problem,) = refusal.value.problems
    assert (problem.code, problem.subject.endswith(subject)) == ("ManifestsDiffer", True)
    assert "secret" not in str(problem)


@pytest.mark.parametrize(
    ("look", "confirm", "code"),
    [
        (STATIC, "", "Confirmation"),
        (STATIC, "0123456789ab", "Confirmation"),
        (replace(STATIC, minor=21), ID, "SelfHostingVersion"),
        (replace(STATIC, minor=34), "", "SelfHostingVersion"),
        (replace(STATIC, ready=False), ID, "NoAPIServer"),
        (replace(STATIC, manifests={API: MANIFEST}), ID, "ComponentDown"),
        (replace(STATIC, mirrors=dict.fromkeys(COMPONENTS, {"cp1": MIRRORS["cp1"]})), ID, "ComponentDown"),
        (replace(STATIC, nodes={**NODES, "cp2": {**NODES["cp2"], "ready": False}}), ID, "NodeNotReady"),
        (replace(STATIC, manifests=dict.fromkeys(COMPONENTS, f"{MANIFEST}    - --v=4\n")), ID, "ManifestsDiffer"),
        (
            replace(STATIC, daemon_sets=with_metadata(annotations={daemon_sets.MADE_FROM: '{"cp1": "old"}'})),
            ID,
            "ManifestsDiffer",
        ),
        (BY_HAND, ID, "SelfHosted"),
        (replace(STATIC, daemon_sets=with_metadata(annotations={})), ID, "SelfHosted"),
        (replace(HOSTED, daemon_sets=with_metadata(deletionTimestamp="now")), ID, "SelfHosted"),
        (replace(STATIC, pods={"cp2": COMPONENTS}), ID, "SelfHosted"),
    ],
)
def test_refusals(look, confirm, code):
    with pytest.raises(Refusal) as refusal:
        to_daemon_sets(look, confirm)
    assert {problem.code for problem in refusal.value.problems} == {code}


def test_first_run_creates_and_replaces_all_and_the_second_nothing():
    plan = to_daemon_sets(STATIC, ID)
    assert (plan.create, plan.switch) == ([*SETS.values()], [*COMPONENTS])
    assert to_daemon_sets(HOSTED, ID).steps() == []


def test_interrupted_run_continues():
    assert to_daemon_sets(replace(STATIC, daemon_sets={API: SETS[API]}), ID).create == [SETS[MANAGER], SETS[SCHEDULER]]
    plan = to_daemon_sets(replace(HOSTED, manifests={SCHEDULER: MANIFEST}, kept=[API, MANAGER]), ID)
    assert (plan.create, plan.switch) == ([], [SCHEDULER])


@pytest.mark.parametrize("decide", [to_daemon_sets, to_static_pods])
def test_both_directions_begin_with_the_manifests_after_a_reboot(decide):
    assert decide(REBOOTED, ID).put_back == COMPONENTS


def test_way_back_writes_only_what_kubeadms_command_has_deleted():
    assert to_static_pods(BY_HAND, "").write == [*COMPONENTS]
    assert to_static_pods(HOSTED, "").write == []
    assert to_static_pods(Observation("new", "", None, {}), "").steps() == []


@pytest.mark.parametrize(
    "rest", [{"daemon_sets": SETS}, {"pods": {"cp1": [API]}}, {"labelled": [API]}, {"hosted": [API]}]
)
def test_way_back_continues_until_nothing_is_left(rest):
    assert to_static_pods(replace(STATIC, **rest), "").leaves
    assert to_static_pods(replace(STATIC, pods={"cp2": COMPONENTS}), "").steps() == []


def test_way_back_refuses_the_id_of_another_cluster():
    with pytest.raises(Refusal, match="Confirmation"):
        to_static_pods(HOSTED, "0123456789ab")


def test_files_show_a_pivot_by_hand_but_not_after_a_reset(tmp_path, monkeypatch):
    for name in ("POD_LOGS", "KUBELET", "MANIFESTS"):
        monkeypatch.setattr(constants, name, str(tmp_path / name))
    monkeypatch.setattr(self_hosted, "FOLDER", str(tmp_path / "kept"))
    (tmp_path / "POD_LOGS/kube-system_self-hosted-kube-apiserver-abcde_12-34").mkdir(parents=True)
    assert not self_hosted.found()
    (tmp_path / "KUBELET/pods/12-34").mkdir(parents=True)
    assert self_hosted.found()
    (tmp_path / "MANIFESTS").mkdir()
    (tmp_path / "MANIFESTS/kube-apiserver.yaml").write_text(pod_with(image="registry.example/kube-apiserver:v1.34.3"))
    assert not self_hosted.found()


@pytest.mark.parametrize(("decide", "look"), [(to_static_pods, HOSTED), (to_daemon_sets, REBOOTED)])
def test_manifest_that_was_written_by_hand_is_moved_aside(decide, look):
    steps = decide(replace(look, manifests={SCHEDULER: "mine"}), ID).steps()
    assert steps[0] == f"move the present manifest of {SCHEDULER} to /etc/kubernetes/{SCHEDULER}.yaml.by-hand"
