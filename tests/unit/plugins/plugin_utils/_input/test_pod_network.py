# SPDX-License-Identifier: GPL-3.0-or-later
"""Which pod networks and manifests are accepted, and what is set in them."""

from __future__ import annotations

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import pod_network, subnets

PODS = subnets.parse("10.200.0.0/16")
DUAL = subnets.parse("10.200.0.0/16,fd00:1::/48")
SUM = f"sha256:{'0' * 64}"


def thing(kind: str, name: str = "x", version: str = "v1", **fields: Any) -> dict[str, Any]:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def flannel(network: str = "10.244.0.0/16", **more: Any) -> dict[str, Any]:
    """The part of Flannel's ConfigMap with the network."""
    settings = {"Network": network, "Backend": {"Type": "vxlan"}, **more}
    return thing("ConfigMap", data={"net-conf.json": json.dumps(settings), "cni-conf.json": "{}"})


def workload(kind: str = "DaemonSet", volumes: Any = (), **env: str) -> dict[str, Any]:
    """A workload with Calico's container and these variables."""
    variables = [{"name": name, "value": value} for name, value in env.items()]
    containers = [{"name": "calico-node", "image": "x", "env": variables}, {"name": "other", "image": "y"}]
    pod = {"containers": containers, "volumes": list(volumes)}
    return thing(kind, version="apps/v1", spec={"template": {"spec": pod}})


def prepare(
    *documents: Any, network: str = "manifest", pods: Any = PODS, bin_dir: str = "/opt/cni/bin"
) -> tuple[list[dict[str, Any]], list[Problem]]:
    return pod_network.prepare(network, [("a.yml", documents)], pods, bin_dir)


def choice(network: str | None, manifests: Any = (), pods: str = "10.244.0.0/16", **more: Any) -> list[Problem]:
    variables = {"cluster_network": network, "cluster_network_manifests": manifests, "cluster_pod_subnet": pods}
    return pod_network.check_choice({**variables, "cluster_kubernetes_version": "1.33.1", **more})


# The choice.


@pytest.mark.parametrize("minor", range(versions.OLDEST_MINOR, versions.NEWEST_MINOR + 1))
def test_flannel_and_calico_have_a_default_manifest_with_checksum(minor: int) -> None:
    found = pod_network.sources("flannel", [], f"1.{minor}.0")
    found += pod_network.sources("calico", [], f"1.{minor}.0")
    assert len(found) == (1 if minor < 22 else 2)
    for source in found:
        assert source.is_url
        assert source.checksum
        assert choice("manifest", [{"source": source.place, "checksum": source.checksum}]) == []


def test_manifests_of_the_user_replace_the_default() -> None:
    found = pod_network.sources("calico", ["a.yml", {"source": "https://x/b.yml", "checksum": SUM}], "1.33.1")
    assert found == [pod_network.Source("a.yml"), pod_network.Source("https://x/b.yml", SUM)]


@pytest.mark.parametrize("network", pod_network.NETWORKS)
def test_check_choice_accepts_each_network(network: str) -> None:
    assert choice(network, ["a.yml"] if network in ("cilium", "manifest") else []) == []


@pytest.mark.parametrize("network", ["cilium", "manifest"])
def test_check_choice_refuses_a_missing_manifest(network: str) -> None:
    (problem,) = choice(network)
    assert (problem.subject, problem.code) == ("cluster_network_manifests", "MissingVariable")


def test_check_choice_refuses_calico_for_a_version_without_release() -> None:
    (problem,) = choice("calico", cluster_kubernetes_version="1.20.2")
    assert (problem.subject, problem.code) == ("cluster_network_manifests", "MissingVariable")
    assert choice("calico", ["a.yml"], cluster_kubernetes_version="1.20.2") == []


@pytest.mark.parametrize("network", ["bridge", "none", None])
def test_check_choice_refuses_unused_manifests(network: str | None) -> None:
    (problem,) = choice(network, ["a.yml", {"source": "b.yml"}])
    assert (problem.subject, problem.code) == ("cluster_network_manifests", "UnusedVariable")
    assert problem.found == "a.yml, b.yml"


@pytest.mark.parametrize("manifests", [[1], [{}], [{"checksum": SUM}], [{"source": "a.yml", "sha256": SUM}], [""]])
def test_check_choice_refuses_malformed_manifests(manifests: Any) -> None:
    (problem,) = choice("manifest", manifests)
    assert (problem.subject, problem.code) == ("cluster_network_manifests", "InvalidVariable")


@pytest.mark.parametrize("checksum", ["0" * 64, "sha256:" + "0" * 63, "sha256:" + "A" * 64, "md5:" + "0" * 32])
def test_check_choice_refuses_a_malformed_checksum(checksum: str) -> None:
    (problem,) = choice("manifest", [{"source": "a.yml", "checksum": checksum}])
    assert (problem.subject, problem.found, problem.code) == ("checksum of a.yml", checksum, "InvalidVariable")


def test_calico_accepts_dual_stack():
    assert choice("calico", pods="10.244.0.0/16,fd00:1::/48") == []


@pytest.mark.parametrize(
    ("network", "pods"),
    [("calico", "fd00:1::/48"), ("flannel", "fd00:1::/48"), ("flannel", "10.244.0.0/16,fd00:1::/48")],
)
def test_check_choice_with_ipv6_needs_a_network_that_supports_it(network: str, pods: str) -> None:
    (problem,) = choice(network, pods=pods)
    assert (problem.subject, problem.code) == ("cluster_pod_subnet", "ConflictingVariables")
    assert choice("manifest", ["a.yml"], pods=pods) == choice("bridge", pods=pods) == []


@pytest.mark.parametrize(("network", "refused"), [("bridge", True), ("flannel", True), ("calico", False)])
def test_check_choice_of_bridge_and_flannel_needs_subnets_for_nodes(network: str, refused: bool) -> None:
    arguments = {"controllerManager": {"extraArgs": {"allocate-node-cidrs": "false"}}}
    problems = choice(network, cluster_configuration=arguments)
    assert [problem.code for problem in problems] == (["ConflictingVariables"] if refused else [])


# The manifests.


def test_prepare_sets_only_the_pod_subnet_of_flannel() -> None:
    (found,), problems = prepare(flannel(EnableNFTables=False), network="flannel")
    assert problems == []
    settings = json.loads(found["data"]["net-conf.json"])
    assert settings == {"Network": "10.200.0.0/16", "EnableNFTables": False, "Backend": {"Type": "vxlan"}}


def test_prepare_does_not_change_flannel_with_the_right_subnet() -> None:
    document = flannel("10.200.0.0/16")
    assert prepare(document, network="flannel") == ([document], [])


@pytest.mark.parametrize("env", [{}, {"CALICO_IPV4POOL_CIDR": "192.168.0.0/16"}])
def test_prepare_sets_the_pod_subnet_of_calico_once(env: dict[str, str]) -> None:
    (found,), problems = prepare(workload(OTHER="1", **env), network="calico")
    assert problems == []
    assert found["spec"]["template"]["spec"]["containers"][0]["env"] == [
        {"name": "OTHER", "value": "1"},
        {"name": "CALICO_IPV4POOL_CIDR", "value": "10.200.0.0/16"},
    ]


@pytest.mark.parametrize("network", ["flannel", "calico"])
def test_prepare_refuses_a_manifest_without_a_field_for_the_subnet(network: str) -> None:
    _objects, (problem,) = prepare(thing("Namespace"), thing("ConfigMap", "y", data={"a": "b"}), network=network)
    assert (problem.subject, problem.code) == (f"manifest of {network}", "InvalidManifest")


def test_prepare_does_not_change_its_input() -> None:
    document = flannel()
    before = json.dumps(document)
    prepare(document, network="flannel")
    assert json.dumps(document) == before


def pool(cidr: str, version: str = "crd.projectcalico.org/v1") -> dict[str, Any]:
    return thing("IPPool", version=version, spec={"cidr": cidr})


def installation(cidr: str) -> dict[str, Any]:
    spec = {"calicoNetwork": {"ipPools": [{"cidr": cidr}]}}
    return thing("Installation", version="operator.tigera.io/v1", spec=spec)


def cilium(cidr: str) -> dict[str, Any]:
    return thing("ConfigMap", "cilium-config", data={"cluster-pool-ipv4-cidr": cidr, "ipam": "cluster-pool"})


SAYING = [flannel, pool, installation, cilium, lambda cidr: workload(CALICO_IPV4POOL_CIDR=cidr)]


@pytest.mark.parametrize("document", SAYING, ids=["flannel", "pool", "installation", "cilium", "calico"])
def test_prepare_refuses_another_pod_subnet_in_a_manifest(document: Any) -> None:
    assert prepare(document("10.200.0.0/16")) == ([document("10.200.0.0/16")], [])
    _objects, (problem,) = prepare(document("10.0.0.0/8"))
    assert problem.code == "ManifestConflict"
    assert "in a.yml" in problem.subject
    assert problem.found.endswith(": 10.0.0.0/8")
    assert "10.200.0.0/16" in problem.expected
    assert prepare(document("x/y"))[1]


def test_prepare_accepts_a_part_of_the_subnet_only_for_pools() -> None:
    assert prepare(pool("10.200.64.0/18"))[1] == []
    assert prepare(flannel("10.200.64.0/18"))[1]


def test_prepare_accepts_dual_stack() -> None:
    both = cilium("10.200.0.0/16")
    both["data"]["cluster-pool-ipv6-cidr"] = "fd00:1::/64"
    assert prepare(both, pods=DUAL)[1] == []
    assert len(prepare(both, pods=PODS)[1]) == 1


def test_prepare_refuses_another_folder_for_cni_plugins() -> None:
    volumes = [{"name": "cni", "hostPath": {"path": "/opt/cni/bin/"}}, {"name": "lib", "hostPath": {"path": "/lib"}}]
    assert prepare(workload(volumes=volumes))[1] == []
    _objects, (problem,) = prepare(workload(volumes=volumes), bin_dir="/usr/lib/cni")
    assert (problem.subject, problem.found) == ("cluster_cni_bin_dir", "/usr/lib/cni")
    assert problem.code == "ManifestConflict"


def test_prepare_reads_lists_and_skips_empty_documents() -> None:
    nested = {"apiVersion": "v1", "kind": "List", "items": [thing("Namespace", "a"), thing("Secret", "b")]}
    objects, problems = prepare(None, nested, thing("Service", "c"))
    assert ([document["metadata"]["name"] for document in objects], problems) == (["a", "b", "c"], [])


@pytest.mark.parametrize("document", ["text", 1, [], {}, {"apiVersion": "v1", "kind": "Pod"}, thing("Pod", name=None)])  # type: ignore[arg-type]
def test_prepare_refuses_documents_that_are_not_objects(document: Any) -> None:
    objects, (problem,) = prepare(thing("Namespace"), document)
    assert (problem.subject, problem.code, len(objects)) == ("a.yml", "InvalidManifest", 1)
    assert problem.found.startswith("document 2: ")


def test_prepare_refuses_an_object_in_two_manifests() -> None:
    read = [("a.yml", [thing("Namespace")]), ("b.yml", [thing("Namespace")])]
    _objects, (problem,) = pod_network.prepare("manifest", read, PODS, None)
    assert (problem.subject, problem.found) == ("b.yml", "Namespace x, also in a.yml")
    assert problem.code == "InvalidManifest"


_VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=8),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=8), inner, max_size=3),
    max_leaves=8,
)


# Objects with values of any type in the fields for networks, containers and volumes.
_PODS = st.fixed_dictionaries({"containers": st.lists(st.dictionaries(st.just("env"), _VALUES)), "volumes": _VALUES})
_SPECS = st.one_of(
    _VALUES,
    st.fixed_dictionaries({"template": st.fixed_dictionaries({"spec": _PODS | _VALUES}) | _VALUES}),
    st.fixed_dictionaries({"calicoNetwork": st.fixed_dictionaries({"ipPools": _VALUES}) | _VALUES, "cidr": _VALUES}),
)
_OBJECTS = st.builds(
    thing,
    st.sampled_from(["ConfigMap", "DaemonSet", "Job", "IPPool", "Installation", "List"]),
    st.text(max_size=8),
    st.sampled_from(["v1", "crd.projectcalico.org/v1", "operator.tigera.io/v1"]),
    spec=_SPECS,
    data=_VALUES | st.fixed_dictionaries({"net-conf.json": st.builds(json.dumps, _VALUES)}),
    items=_VALUES,
)


@given(st.lists(_OBJECTS | _VALUES, max_size=4), st.sampled_from(pod_network.FROM_MANIFESTS))
def test_prepare_never_raises(documents: list[Any], network: str) -> None:
    objects, problems = prepare(*documents, network=network)
    assert all(map(pod_network.name, objects))
    assert all(str(problem) for problem in problems)


# The record.


def kept(network: str, *objects: dict[str, Any]) -> dict[str, Any]:
    data = pod_network.record(network, objects)["data"]
    return {"network": data["network"], "objects": data["objects"].splitlines()}


def test_check_record_accepts_the_same_network() -> None:
    names = [pod_network.name(thing("Namespace"))]
    assert pod_network.check_record("manifest", names, kept("manifest", thing("Namespace"))) == ([], [])
    assert pod_network.check_record("manifest", names, {}) == ([], [])


@pytest.mark.parametrize("network", [name for name in pod_network.NETWORKS if name not in ("calico", "none")])
def test_check_record_refuses_another_network(network: str) -> None:
    (problem,), warnings = pod_network.check_record(network, [], kept("calico"))
    assert (problem.found, problem.code, warnings) == (network, "FixedSetting", [])
    assert problem.expected.startswith("calico")


def test_check_record_with_network_none_is_a_warning() -> None:
    errors, (problem,) = pod_network.check_record("none", [], kept("calico"))
    assert (errors, problem.found, problem.code) == ([], "none", "UnmanagedNetwork")


def test_check_record_lists_objects_that_are_no_longer_in_manifests() -> None:
    old = kept("manifest", thing("Namespace"), thing("DaemonSet", "d", "apps/v1"))
    errors, (problem,) = pod_network.check_record("manifest", ["Namespace x"], old)
    assert (errors, problem.found, problem.code) == ([], "DaemonSet.apps d", "OldNetworkObjects")


# CNI configuration of other networks.


@pytest.mark.parametrize(
    ("network", "found", "refused", "known"),
    [
        ("bridge", ["10-bridge.conflist", "87-podman.conflist"], 0, 1),
        ("bridge", ["10-bridge.conflist"], 0, 0),
        ("bridge", ["05-cilium.conflist", "10-bridge.conflist"], 1, 0),
        ("flannel", ["10-bridge.conflist"], 1, 0),
        ("flannel", ["10-flannel.conflist"], 0, 1),
        ("flannel", [], 0, 0),
    ],
)
def test_check_configurations_refuses_a_file_that_comes_first(
    network: str, found: list[str], refused: int, known: int
) -> None:
    assert tuple(map(len, pod_network.check_configurations("w1", network, found))) == (refused, known)


@pytest.mark.parametrize(("pods", "codes"), [("10.244.0.0/16", []), ("10.244.0.0/16,fd00::/56", ["ManifestConflict"])])
def test_cilium_needs_each_family_of_the_pod_subnet(pods: str, codes: list[str]) -> None:
    metadata, data = (
        {"name": "cilium-config", "namespace": "kube-system"},
        {"enable-ipv4": "true", "enable-ipv6": "false"},
    )
    document = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}
    _objects, problems = pod_network.prepare("cilium", [("cilium.yml", [document])], subnets.parse(pods), None)
    assert [problem.code for problem in problems] == codes


@pytest.mark.parametrize(("arguments", "names"), [(["--ip-masq"], ["FLANNELD_IFACE"]), (["--iface=eth1"], [])])
def test_flannel_gets_the_address_of_its_node_unless_the_user_chooses(arguments: list[str], names: list[str]) -> None:
    container = {"name": "kube-flannel", "args": arguments, "env": []}
    pod_network.use_node_address([{"spec": {"template": {"spec": {"containers": [container]}}}}])
    assert [entry["name"] for entry in container["env"]] == names


@pytest.mark.parametrize(
    ("tag", "chosen", "methods"),
    [("v3.31.7", "", ["kubernetes-internal-ip"]), ("v3.31.7", "first-found", ["first-found"]), ("v3.20.6", "", [])],
)
def test_calico_gets_the_address_of_its_node_unless_the_user_chooses(tag, chosen, methods):
    given = [{"name": "IP_AUTODETECTION_METHOD", "value": chosen}] * bool(chosen)
    container = {"name": "calico-node", "image": f"calico/node:{tag}", "env": given}
    pod_network.use_node_address([{"spec": {"template": {"spec": {"containers": [container]}}}}])
    assert [entry["value"] for entry in container["env"]] == methods
