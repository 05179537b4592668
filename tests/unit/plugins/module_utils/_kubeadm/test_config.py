# SPDX-License-Identifier: GPL-3.0-or-later
"""The same description is converted to the API of each kubeadm. Fields that the API does not have are an error."""

from __future__ import annotations

import copy
import itertools
from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.config import Description
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import api_tables, configurations
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.configurations import neutral, read, supported_by, texts

Path = tuple[str, ...]
# Some versions of kubeadm for each API, including the oldest and the newest.
KUBEADMS = {
    "v1beta2": ("1.20.2", "1.21.14"),
    "v1beta3": ("1.22.0", "1.25.3", "1.30.14"),
    "v1beta4": ("1.31.0", "1.33.4", "1.38.0"),
}
APIS_AND_KUBEADMS = [(api, version) for api, found in KUBEADMS.items() for version in found]
ONE_OF_EACH_API = [versions.parse(version) for version in ("1.20.2", "1.25.3", "1.33.4")]
COMMAND_OF = {"ClusterConfiguration": "init", "InitConfiguration": "init", "JoinConfiguration": "join"}


def render(kind: str, body: dict[str, Any], kubeadm: str) -> dict[str, Any]:
    """Render a description that contains only this part. Return the document of this kind."""
    version = versions.parse(kubeadm)
    description = Description(**{"cluster" if kind == "ClusterConfiguration" else "node": body})
    documents = (
        kubeadm_config.render_init(description, version)
        if COMMAND_OF[kind] == "init"
        else kubeadm_config.render_join(description, version)
    )
    (document,) = [document for document in documents if document["kind"] == kind]
    return document


def nested(path: Path, value: Any) -> dict[str, Any]:
    for name in reversed(path):
        value = {name: value}
    return value


def inside(document: Any, path: Path) -> Any:
    for name in path:
        document = document.get(name, {}) if isinstance(document, dict) else {}
    return document


# Fixtures with all fields.

# The version of kubeadm for each fixture. v1beta4 uses the newest version, which has all fields.
GOLDEN = {"v1beta2": "1.20.2", "v1beta3": "1.30.14", "v1beta4": "1.36.0"}
EVERYTHING = configurations.golden("description")


def everything(api: str) -> dict[str, dict[str, Any]]:
    """A description with all fields that the newest kubeadm of an API supports. Its keys are kinds or special cases."""
    kubeadm = versions.parse(GOLDEN[api])
    kinds = {"local etcd": "ClusterConfiguration", "discovery from a file": "JoinConfiguration"}
    wanted = {case: supported_by(kinds.get(case, case), body, kubeadm.minor) for case, body in EVERYTHING.items()}
    if api == "v1beta3":
        # In older versions, the algorithm is a feature gate.
        assert wanted["ClusterConfiguration"]["featureGates"] == {"PublicKeysECDSA": True}
    return wanted


def render_everything(api: str) -> dict[str, list[dict[str, Any]]]:
    """Render the description. The keys of the result are the commands that read the documents."""
    wanted, kubeadm = everything(api), versions.parse(GOLDEN[api])
    init = Description(cluster=wanted["ClusterConfiguration"], node=wanted["InitConfiguration"])
    return {
        "init": kubeadm_config.render_init(init, kubeadm),
        "join": kubeadm_config.render_join(Description(node=wanted["JoinConfiguration"]), kubeadm),
        "init with local etcd": kubeadm_config.render_init(Description(cluster=wanted["local etcd"]), kubeadm),
        "join from a file": kubeadm_config.render_join(Description(node=wanted["discovery from a file"]), kubeadm),
    }


@pytest.mark.parametrize("api", GOLDEN)
def test_all_fields_match_the_fixture(api: str) -> None:
    assert render_everything(api) == configurations.golden(api)


@pytest.mark.parametrize("api", GOLDEN)
def test_fixture_is_valid_and_has_all_fields_of_the_api(api: str) -> None:
    documents = [document for found in configurations.golden(api).values() for document in found]
    found_fields: dict[str, set[str]] = {}
    for document in documents:
        api_tables.validate(document)
        # The API has no names for the keys of a map.
        found = {
            path.replace(".extraArgs.", ".extraArgs{}").replace("Args.", "Args{}")
            for path in configurations.paths(document)
        }
        found_fields.setdefault(document["kind"], set()).update(path.split("{}")[0] for path in found)
    for kind in {document["kind"] for document in documents}:
        fields = {path.split("{}")[0] for path in api_tables.leaves(f"kubeadm.k8s.io/{api}", kind)}
        missing = {path for path in fields if path not in found_fields[kind]} - {"featureGates"}
        assert {path for path in missing if not path.endswith(tuple(configurations.EXCLUDED.values()))} == set()


@pytest.mark.parametrize("api", GOLDEN)
def test_all_fields_are_converted_back_without_a_difference(api: str) -> None:
    wanted, found = everything(api), render_everything(api)
    back = {**read(found["init"]), **read(found["join"])}
    for kind in COMMAND_OF:
        body = {key: value for key, value in wanted[kind].items() if key not in _BY_ARGUMENT.get(api, ())}
        assert back[kind] == neutral(body)


_BY_ARGUMENT = {"v1beta2": ("skipPhases", "patches")}


def test_v1beta4_converted_to_v1beta3_keeps_all_fields_that_exist_there() -> None:
    """The converted configuration contains every field that the older API supports."""
    older = versions.parse(GOLDEN["v1beta3"])
    newer = read(render_everything("v1beta4")["init"])
    description = Description(
        cluster=supported_by("ClusterConfiguration", newer["ClusterConfiguration"], older.minor),
        node=supported_by("InitConfiguration", newer["InitConfiguration"], older.minor),
    )
    assert kubeadm_config.render_init(description, older) == configurations.golden("v1beta3")["init"]


# A typical description.

INIT = Description(
    cluster={
        "kubernetesVersion": "v1.20.2",
        "controlPlaneEndpoint": "192.0.2.10:6443",
        "networking": {"podSubnet": "10.244.0.0/16", "serviceSubnet": "10.96.0.0/12"},
        "apiServer": {"extraArgs": {"profiling": False, "v": 2}, "certSANs": ["lb.example.com"]},
        "etcd": {"local": {"extraArgs": [{"name": "heartbeat-interval", "value": 250}]}},
    },
    node={
        "localAPIEndpoint": {"advertiseAddress": "192.0.2.11", "bindPort": 6443},
        "nodeRegistration": {
            "name": "cp1",
            "criSocket": "/run/containerd/containerd.sock",
            "kubeletExtraArgs": {"node-ip": "192.0.2.11"},
        },
        "timeouts": {"controlPlaneComponentHealthCheck": "6m0s"},
    },
    kubelet={"cgroupDriver": "systemd", "failSwapOn": False},
    kube_proxy={"mode": "ipvs"},
)
JOIN = Description(
    node={
        "discovery": {
            "bootstrapToken": {
                "apiServerEndpoint": "192.0.2.10:6443",
                "token": "abcdef.0123456789abcdef",
                "caCertHashes": ["sha256:" + "a" * 64],
            }
        },
        "controlPlane": {"certificateKey": "0" * 64, "localAPIEndpoint": {"advertiseAddress": "192.0.2.12"}},
        "nodeRegistration": {
            "name": "cp2",
            "criSocket": "unix:///run/containerd/containerd.sock",
            "kubeletExtraArgs": [{"name": "node-labels", "value": "zone=a"}],
            "taints": [],
        },
        "timeouts": {"discovery": "10m0s"},
    }
)
KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "cgroupDriver": "systemd",
    "failSwapOn": False,
}
KUBE_PROXY = {
    "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
    "kind": "KubeProxyConfiguration",
    "mode": "ipvs",
}


def older_init(api: str, socket: str) -> list[dict[str, Any]]:
    return [
        {
            "apiVersion": f"kubeadm.k8s.io/{api}",
            "kind": "InitConfiguration",
            "localAPIEndpoint": {"advertiseAddress": "192.0.2.11", "bindPort": 6443},
            "nodeRegistration": {
                "name": "cp1",
                "criSocket": socket,
                "kubeletExtraArgs": {"node-ip": "192.0.2.11"},
            },
        },
        {
            "apiVersion": f"kubeadm.k8s.io/{api}",
            "kind": "ClusterConfiguration",
            "kubernetesVersion": "v1.20.2",
            "controlPlaneEndpoint": "192.0.2.10:6443",
            "networking": {"podSubnet": "10.244.0.0/16", "serviceSubnet": "10.96.0.0/12"},
            "apiServer": {
                "extraArgs": {"profiling": "false", "v": "2"},
                "certSANs": ["lb.example.com"],
                "timeoutForControlPlane": "6m0s",
            },
            "etcd": {"local": {"extraArgs": {"heartbeat-interval": "250"}}},
        },
        KUBELET,
        KUBE_PROXY,
    ]


GOLDEN_INIT = {
    "1.20.2": older_init("v1beta2", "/run/containerd/containerd.sock"),
    "1.25.3": older_init("v1beta3", "unix:///run/containerd/containerd.sock"),
    "1.33.4": [
        {
            "apiVersion": "kubeadm.k8s.io/v1beta4",
            "kind": "InitConfiguration",
            "localAPIEndpoint": {"advertiseAddress": "192.0.2.11", "bindPort": 6443},
            "nodeRegistration": {
                "name": "cp1",
                "criSocket": "unix:///run/containerd/containerd.sock",
                "kubeletExtraArgs": [{"name": "node-ip", "value": "192.0.2.11"}],
            },
            "timeouts": {"controlPlaneComponentHealthCheck": "6m0s"},
        },
        {
            "apiVersion": "kubeadm.k8s.io/v1beta4",
            "kind": "ClusterConfiguration",
            "kubernetesVersion": "v1.20.2",
            "controlPlaneEndpoint": "192.0.2.10:6443",
            "networking": {"podSubnet": "10.244.0.0/16", "serviceSubnet": "10.96.0.0/12"},
            "apiServer": {
                "extraArgs": [{"name": "profiling", "value": "false"}, {"name": "v", "value": "2"}],
                "certSANs": ["lb.example.com"],
            },
            "etcd": {"local": {"extraArgs": [{"name": "heartbeat-interval", "value": "250"}]}},
        },
        KUBELET,
        KUBE_PROXY,
    ],
}


def golden_join(kubeadm: str) -> dict[str, Any]:
    discovery = {
        "bootstrapToken": {
            "apiServerEndpoint": "192.0.2.10:6443",
            "token": "abcdef.0123456789abcdef",
            "caCertHashes": ["sha256:" + "a" * 64],
        }
    }
    registration: dict[str, Any] = {
        "name": "cp2",
        "criSocket": "unix:///run/containerd/containerd.sock",
        "kubeletExtraArgs": {"node-labels": "zone=a"},
        "taints": [],
    }
    body: dict[str, Any] = {
        "kind": "JoinConfiguration",
        "controlPlane": {"certificateKey": "0" * 64, "localAPIEndpoint": {"advertiseAddress": "192.0.2.12"}},
    }
    if kubeadm == "1.33.4":
        registration["kubeletExtraArgs"] = [{"name": "node-labels", "value": "zone=a"}]
        api, body["timeouts"] = "v1beta4", {"discovery": "10m0s"}
    else:
        api, discovery["timeout"] = "v1beta3", "10m0s"  # type: ignore[assignment]
    if kubeadm == "1.20.2":
        api, registration["criSocket"] = "v1beta2", "/run/containerd/containerd.sock"
    return {**body, "apiVersion": f"kubeadm.k8s.io/{api}", "discovery": discovery, "nodeRegistration": registration}


@pytest.mark.parametrize("kubeadm", GOLDEN_INIT)
def test_init_configuration_for_each_api(kubeadm: str) -> None:
    documents = kubeadm_config.render_init(INIT, versions.parse(kubeadm))
    assert documents == GOLDEN_INIT[kubeadm]
    for document in documents:
        api_tables.validate(document)


@pytest.mark.parametrize("kubeadm", ["1.20.2", "1.25.3", "1.33.4"])
def test_join_configuration_for_each_api(kubeadm: str) -> None:
    documents = kubeadm_config.render_join(JOIN, versions.parse(kubeadm))
    assert documents == [golden_join(kubeadm)]
    api_tables.validate(documents[0])


@pytest.mark.parametrize(("api", "kubeadm"), APIS_AND_KUBEADMS)
def test_api_is_the_newest_that_kubeadm_supports(api: str, kubeadm: str) -> None:
    version = versions.parse(kubeadm)
    documents = kubeadm_config.render_init(Description(), version) + kubeadm_config.render_join(Description(), version)
    assert {document["apiVersion"] for document in documents} == {f"kubeadm.k8s.io/{api}"}
    assert [document["kind"] for document in documents] == [
        "InitConfiguration",
        "ClusterConfiguration",
        "JoinConfiguration",
    ]


# Random descriptions with fields that all these versions of kubeadm support.

MINORS = [version.minor for version in ONE_OF_EACH_API]


def common(kind: str) -> st.SearchStrategy[dict[str, Any]]:
    return configurations.objects(kind, MINORS[-1], MINORS[0])


inits = st.builds(Description, cluster=common("ClusterConfiguration"), node=common("InitConfiguration"))
joins = st.builds(Description, node=common("JoinConfiguration"))


@given(inits, joins)
def test_common_fields_are_valid_for_each_kubeadm(init: Description, join: Description) -> None:
    for kubeadm in ONE_OF_EACH_API:
        for document in kubeadm_config.render_init(init, kubeadm) + kubeadm_config.render_join(join, kubeadm):
            api_tables.validate(document)


@given(inits, joins)
def test_common_fields_are_converted_back_without_a_difference(init: Description, join: Description) -> None:
    for kubeadm in ONE_OF_EACH_API:
        back = {**read(kubeadm_config.render_init(init, kubeadm)), **read(kubeadm_config.render_join(join, kubeadm))}
        for kind, body in (
            ("ClusterConfiguration", init.cluster),
            ("InitConfiguration", init.node),
            ("JoinConfiguration", join.node),
        ):
            by_argument = _BY_ARGUMENT["v1beta2"] if kubeadm.minor < 22 else ()
            assert back[kind] == neutral({key: value for key, value in body.items() if key not in by_argument})


@given(*[configurations.anything] * 4, st.sampled_from(ONE_OF_EACH_API))
def test_any_value_is_rendered_or_an_error(
    cluster: Any, node: Any, kubelet: Any, kube_proxy: Any, kubeadm: versions.Version
) -> None:
    description = Description(cluster=cluster, node=node, kubelet=kubelet, kube_proxy=kube_proxy)
    for render_ in (kubeadm_config.render_init, kubeadm_config.render_join):
        try:
            documents = render_(description, kubeadm)
        except Refusal as refusal:
            assert all(problem.subject and problem.found and problem.expected for problem in refusal.problems)
            continue
        for document in documents:
            if document["kind"] in COMMAND_OF:
                api_tables.validate(document)


@given(inits, joins)
def test_rendering_does_not_change_the_description(init: Description, join: Description) -> None:
    before = copy.deepcopy((init, join))
    for kubeadm in ONE_OF_EACH_API:
        kubeadm_config.render_init(init, kubeadm)
        kubeadm_config.render_join(join, kubeadm)
    assert (init, join) == before


@pytest.mark.parametrize(("api", "kubeadm"), APIS_AND_KUBEADMS)
def test_moved_timeouts_do_not_change_the_description(api: str, kubeadm: str) -> None:
    before = copy.deepcopy((INIT, JOIN))
    kubeadm_config.render_init(INIT, versions.parse(kubeadm))
    kubeadm_config.render_join(JOIN, versions.parse(kubeadm))
    assert before == (INIT, JOIN)


# Arguments of components.

ARGUMENT_FIELDS = [
    ("ClusterConfiguration", ("apiServer", "extraArgs")),
    ("ClusterConfiguration", ("controllerManager", "extraArgs")),
    ("ClusterConfiguration", ("scheduler", "extraArgs")),
    ("ClusterConfiguration", ("etcd", "local", "extraArgs")),
    ("InitConfiguration", ("nodeRegistration", "kubeletExtraArgs")),
    ("JoinConfiguration", ("nodeRegistration", "kubeletExtraArgs")),
]
EACH_ARGUMENT_FIELD = pytest.mark.parametrize(("kind", "path"), ARGUMENT_FIELDS, ids=str)


@EACH_ARGUMENT_FIELD
def test_arguments_can_be_a_mapping_or_a_list(kind: str, path: Path) -> None:
    mapping = {"a": "x", "b": True, "c": False, "d": 7}
    as_list = [{"name": name, "value": value} for name, value in mapping.items()]
    for kubeadm in ("1.20.2", "1.25.3", "1.33.4"):
        one, other = (render(kind, nested(path, given_), kubeadm) for given_ in (mapping, as_list))
        assert one == other
        found = inside(one, path)
        expected = {"a": "x", "b": "true", "c": "false", "d": "7"}
        assert (found if isinstance(found, dict) else {item["name"]: item["value"] for item in found}) == expected


def test_arguments_keep_their_order_in_a_list() -> None:
    arguments = [{"name": "z", "value": "1"}, {"name": "a", "value": "2"}]
    document = render("ClusterConfiguration", {"apiServer": {"extraArgs": arguments}}, "1.33.4")
    assert document["apiServer"]["extraArgs"] == arguments


@EACH_ARGUMENT_FIELD
def test_repeated_argument_is_an_error_before_v1beta4(kind: str, path: Path) -> None:
    arguments = [{"name": "service-account-issuer", "value": "a"}, {"name": "service-account-issuer", "value": "b"}]
    assert inside(render(kind, nested(path, arguments), "1.33.4"), path) == arguments
    for kubeadm in ("1.20.2", "1.30.14"):
        with pytest.raises(Refusal) as refused:
            render(kind, nested(path, arguments), kubeadm)
        (problem,) = refused.value.problems
        assert problem.subject == ".".join((kind, *path))
        assert "1.31" in problem.expected


# Fields that an API does not have, from the tables of the APIs.


def lacking() -> list[tuple[str, Path, str]]:
    """The outermost fields of v1beta4 that an older API does not have, each with a kubeadm of that API."""
    found = []
    for kind, (api, kubeadms) in itertools.product(COMMAND_OF, KUBEADMS.items()):
        newest = api_tables.fields("kubeadm.k8s.io/v1beta4", kind)
        missing = newest.keys() - api_tables.fields(f"kubeadm.k8s.io/{api}", kind).keys()
        outermost = [path for path in missing if not any(path[:length] in missing for length in range(1, len(path)))]
        outermost = [path for path in outermost if path[0] not in _BY_ARGUMENT.get(api, ())]
        found += [(kind, path, kubeadm) for path in sorted(outermost) for kubeadm in kubeadms]
    return found


def sample_of(kind: str, path: Path) -> Any:
    """The value of a field in the description with all fields."""
    if path == ("timeouts",):
        return {"upgradeManifests": "9m"}
    found = inside(EVERYTHING[kind], path)
    return found if found != {} else inside(EVERYTHING["local etcd"], path)


@pytest.mark.parametrize(("kind", "path", "kubeadm"), lacking(), ids=str)
def test_field_that_the_api_does_not_have_is_an_error(kind: str, path: Path, kubeadm: str) -> None:
    required = {"endpoints": ["https://192.0.2.21:2379"]} if path[:2] == ("etcd", "external") else {}
    with pytest.raises(Refusal) as refused:
        render(kind, nested(path[:-1], {**required, path[-1]: sample_of(kind, path)}), kubeadm)
    (problem,) = refused.value.problems
    assert problem.subject.startswith(".".join((kind, *path)))
    assert f"Kubernetes {kubeadm}" in problem.expected
    assert problem.action


def test_patches_are_an_argument_for_v1beta2() -> None:
    node = {"patches": {"directory": "/etc/kubernetes/patches"}, "skipPhases": ["addon/coredns"]}
    for kubeadm in ("1.20.2", "1.21.14"):
        version = versions.parse(kubeadm)
        assert kubeadm_config.arguments(node, version) == ["--experimental-patches=/etc/kubernetes/patches"]
    assert kubeadm_config.arguments(node, versions.parse("1.22.0")) == []
    assert kubeadm_config.arguments({}, versions.parse("1.20.2")) == []


def test_all_missing_fields_are_reported_at_once() -> None:
    node = {"dryRun": True, "nodeRegistration": {"imagePullPolicy": "Never"}}
    with pytest.raises(Refusal) as refused:
        kubeadm_config.render_init(Description(cluster={"proxy": {}}, node=node), versions.parse("1.20.2"))
    assert {problem.subject for problem in refused.value.problems} == {
        "InitConfiguration.dryRun",
        "InitConfiguration.nodeRegistration.imagePullPolicy",
        "ClusterConfiguration.proxy",
    }


# Empty values.


def test_null_is_omitted_but_an_empty_list_is_kept() -> None:
    """Without taints, kubeadm sets its default ones. With an empty list, it sets none."""
    for taints, expected in ((None, {}), ([], {"taints": []})):
        for kubeadm in ("1.20.2", "1.36.0"):
            document = render("JoinConfiguration", {"nodeRegistration": {"taints": taints}}, kubeadm)
            assert document["nodeRegistration"] == expected


# Timeouts.


@pytest.mark.parametrize("kubeadm", ["1.20.2", "1.21.14", "1.22.0", "1.30.14"])
def test_timeout_for_init_has_another_field_in_older_apis(kubeadm: str) -> None:
    node = {"timeouts": {"controlPlaneComponentHealthCheck": "7m"}}
    cluster = {"apiServer": {"certSANs": ["a"]}}
    init, found = kubeadm_config.render_init(Description(cluster=cluster, node=node), versions.parse(kubeadm))
    assert "timeouts" not in init
    assert found["apiServer"] == {"certSANs": ["a"], "timeoutForControlPlane": "7m"}


@pytest.mark.parametrize("kubeadm", ["1.20.2", "1.30.14"])
def test_timeout_for_join_has_another_field_in_older_apis(kubeadm: str) -> None:
    document = render("JoinConfiguration", {"timeouts": {"discovery": "7m"}}, kubeadm)
    assert document["discovery"] == {"timeout": "7m"}
    assert "timeouts" not in document


@pytest.mark.parametrize("kind", ["InitConfiguration", "JoinConfiguration"])
def test_other_timeouts_are_an_error_for_older_apis(kind: str) -> None:
    timeouts = {"controlPlaneComponentHealthCheck": "1m", "discovery": "2m", "kubeletHealthCheck": "3m"}
    with pytest.raises(Refusal) as refused:
        render(kind, {"timeouts": timeouts}, "1.30.14")
    moved = "controlPlaneComponentHealthCheck" if kind == "InitConfiguration" else "discovery"
    expected = {f"{kind}.timeouts.{name}" for name in timeouts.keys() - {moved}}
    assert {problem.subject for problem in refused.value.problems} == expected


@pytest.mark.parametrize("kind", ["InitConfiguration", "JoinConfiguration"])
def test_timeouts_stay_in_v1beta4(kind: str) -> None:
    timeouts = {"controlPlaneComponentHealthCheck": "1m", "discovery": "2m", "kubeletHealthCheck": "3m"}
    assert render(kind, {"timeouts": timeouts}, "1.31.0")["timeouts"] == timeouts


# The socket of the container runtime.


@pytest.mark.parametrize("kind", ["InitConfiguration", "JoinConfiguration"])
@pytest.mark.parametrize("socket", ["/run/crio/crio.sock", "unix:///run/crio/crio.sock"])
@pytest.mark.parametrize(
    ("kubeadm", "expected"),
    [
        ("1.20.2", "/run/crio/crio.sock"),
        ("1.23.17", "/run/crio/crio.sock"),
        ("1.24.0", "unix:///run/crio/crio.sock"),
        ("1.36.0", "unix:///run/crio/crio.sock"),
    ],
)
def test_socket_has_a_scheme_from_1_24_on(kind: str, socket: str, kubeadm: str, expected: str) -> None:
    document = render(kind, {"nodeRegistration": {"criSocket": socket}}, kubeadm)
    assert document["nodeRegistration"]["criSocket"] == expected


# YAML.

json_values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.integers(-400, 400).map(lambda quarters: quarters / 4) | texts,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(texts, inner, max_size=3),
    max_leaves=10,
)


@given(st.lists(st.dictionaries(texts, json_values, max_size=3), min_size=1, max_size=3))
def test_documents_are_written_as_yaml_without_a_difference(documents: list[dict[str, Any]]) -> None:
    assert list(yaml.safe_load_all(kubeadm_config.dump(documents))) == documents


def test_characters_beyond_16_bits_are_written_as_yaml() -> None:
    """JSON encodes such a character as a surrogate pair, which Go's YAML parser rejects."""
    documents = [{"description": "🛟"}]
    assert list(yaml.safe_load_all(kubeadm_config.dump(documents))) == documents


def test_rendered_documents_are_written_as_yaml_without_a_difference() -> None:
    documents = kubeadm_config.render_init(INIT, versions.parse("1.33.4"))
    assert list(yaml.safe_load_all(kubeadm_config.dump(documents))) == documents


@pytest.mark.parametrize("arguments", [{"v": 2}, [{"name": "v", "value": "2"}]])
def test_node_ip_is_added_to_the_flags_of_the_kubelet_unless_it_is_there(arguments: Any) -> None:
    node = {"nodeRegistration": {"name": "w1", "kubeletExtraArgs": arguments}}
    result = kubeadm_config.with_node_ip(node, "192.0.2.21")
    assert result["nodeRegistration"] == {
        "name": "w1",
        "kubeletExtraArgs": [{"name": "v", "value": "2"}, {"name": "node-ip", "value": "192.0.2.21"}],
    }
    assert kubeadm_config.with_node_ip(result, "192.0.2.99") == result
    assert kubeadm_config.with_node_ip(node, "") == node
    assert kubeadm_config.with_node_ip({}, "192.0.2.21")["nodeRegistration"]["kubeletExtraArgs"]


def test_text_of_a_description_contains_no_secrets() -> None:
    assert "0123456789abcdef" not in repr(JOIN)
    assert "0" * 64 not in repr(JOIN)


def test_description_is_read_from_module_options() -> None:
    options = {
        "cluster": {"clusterName": "a"},
        "node": {"skipPhases": ["b"]},
        "kubelet": {"maxPods": 3},
        "kube_proxy": {"mode": "ipvs"},
        "version": "1.20.2",
    }
    found = Description.from_options(options)
    assert [found.cluster, found.node, found.kubelet, found.kube_proxy] == list(options.values())[:4]


def test_invalid_module_options_are_an_error() -> None:
    options: dict[str, Any] = {"cluster": {}, "node": {"nodeRegistration": []}, "kubelet": {}, "kube_proxy": {}}
    with pytest.raises(Refusal, match="InitConfiguration.nodeRegistration: found a list"):
        Description.from_options(options)


@pytest.mark.parametrize(
    ("cluster", "named", "skipped"),
    [
        ({}, [], []),
        ({"dns": {"imageTag": "v1.14.2"}, "proxy": {"disabled": False}}, ["preflight"], ["preflight"]),
        ({"proxy": {"disabled": True}}, ["addon/kube-proxy"], ["addon/kube-proxy"]),
        ({"dns": {"disabled": True}, "proxy": {"disabled": True}}, ["x"], ["x", "addon/coredns", "addon/kube-proxy"]),
        ({"dns": [], "proxy": None}, (), []),
    ],
)
def test_phases_of_disabled_addons_are_skipped(cluster: dict[str, Any], named: list[str], skipped: list[str]) -> None:
    assert kubeadm_config.skipped_phases(cluster, named) == skipped


def test_all_tokens_and_keys_are_secrets() -> None:
    found = kubeadm_config.secrets(render_everything("v1beta4")["join"])
    assert {"abcdef.0123456789abcdef", "0123456789abcdef", "00112233445566778899aabbccddeeff" * 2} == set(found)


@pytest.mark.parametrize(("provider", "result"), [("external", False), ("", True)])
def test_node_ip_is_not_set_with_a_cloud_provider(provider: str, result: bool) -> None:
    node = {"nodeRegistration": {"kubeletExtraArgs": {"cloud-provider": provider}}}
    found = kubeadm_config.with_node_ip(node, "192.0.2.21,2001:db8::21")["nodeRegistration"]["kubeletExtraArgs"]
    assert ("node-ip" in str(found)) is result


def test_resolv_conf_is_added_to_the_flags_of_the_kubelet_unless_it_is_there() -> None:
    node = {"nodeRegistration": {"kubeletExtraArgs": {"v": "2"}}}
    result = kubeadm_config.with_resolv_conf(node, "/etc/resolv.conf")
    assert {"name": "resolv-conf", "value": "/etc/resolv.conf"} in result["nodeRegistration"]["kubeletExtraArgs"]
    assert kubeadm_config.with_resolv_conf(result, "/x") == result
    assert kubeadm_config.with_resolv_conf(node, "") == node
