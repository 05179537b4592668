# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors in the configurations for kubeadm, the kubelet and kube-proxy."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import cluster_input, kubeadm_input
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.configurations import anything

VARIABLES = {
    "cluster_kubernetes_version": "1.20.2",
    "cluster_cgroup_driver": "systemd",
    "cluster_dns_domain": "cluster.local",
    "cluster_pod_subnet": "10.244.0.0/16",
    "cluster_service_subnet": "10.96.0.0/12",
}
CLUSTER_CONFIGURATION, INIT, JOIN, KUBELET, OF_NODE, KUBE_PROXY = kubeadm_input.KINDS


def check(name: str, body: Any, **variables: Any) -> list[Problem]:
    return kubeadm_input.check(name, body, {**VARIABLES, **variables})


@pytest.mark.parametrize("name", kubeadm_input.KINDS)
def test_empty_configuration_is_accepted(name: str) -> None:
    assert check(name, {}) == []


@pytest.mark.parametrize("version", ["", None, "latest"])
def test_fields_of_all_versions_are_accepted_without_a_version(version: str | None) -> None:
    """Another check reports the missing version."""
    body = {"useHyperKubeImage": True, "proxy": {}, "nonsense": 1}
    (problem,) = check(CLUSTER_CONFIGURATION, body, cluster_kubernetes_version=version)
    assert problem.subject == "cluster_configuration.nonsense"


@pytest.mark.parametrize(
    ("name", "body", "path", "variable"),
    [
        (CLUSTER_CONFIGURATION, {"kubernetesVersion": "v1.20.2"}, "kubernetesVersion", "cluster_kubernetes_version"),
        (CLUSTER_CONFIGURATION, {"clusterName": "a"}, "clusterName", "cluster_name"),
        (
            CLUSTER_CONFIGURATION,
            {"controlPlaneEndpoint": "a:1"},
            "controlPlaneEndpoint",
            "cluster_control_plane_endpoint",
        ),
        (CLUSTER_CONFIGURATION, {"imageRepository": "a"}, "imageRepository", "cluster_image_repository"),
        (CLUSTER_CONFIGURATION, {"networking": {"podSubnet": "a"}}, "networking.podSubnet", "cluster_pod_subnet"),
        (
            CLUSTER_CONFIGURATION,
            {"networking": {"serviceSubnet": "a"}},
            "networking.serviceSubnet",
            "cluster_service_subnet",
        ),
        (CLUSTER_CONFIGURATION, {"networking": {"dnsDomain": "a"}}, "networking.dnsDomain", "cluster_dns_domain"),
        (INIT, {"nodeRegistration": {"name": "a"}}, "nodeRegistration.name", "cluster_node_name"),
        (
            INIT,
            {"localAPIEndpoint": {"advertiseAddress": "192.0.2.1"}},
            "localAPIEndpoint.advertiseAddress",
            "cluster_node_address",
        ),
        (INIT, {"skipPhases": ["addon"]}, "skipPhases", "cluster_kubeadm_skip_phases"),
        (INIT, {"bootstrapTokens": []}, "bootstrapTokens", "Each run creates its own"),
        (INIT, {"certificateKey": "0" * 64}, "certificateKey", "Each run creates its own"),
        (JOIN, {"nodeRegistration": {"name": "a"}}, "nodeRegistration.name", "cluster_node_name"),
        (JOIN, {"discovery": {}}, "discovery", "Each run creates its own"),
        (JOIN, {"controlPlane": {}}, "controlPlane", "Each run creates its own"),
    ],
)
def test_field_that_a_variable_sets_is_an_error(name: str, body: Any, path: str, variable: str) -> None:
    (problem,) = check(name, body)
    assert problem.subject == f"{name}.{path}"
    assert variable in problem.action


@pytest.mark.parametrize("name", [INIT, JOIN])
def test_dry_run_is_an_error_that_names_check_mode(name: str) -> None:
    (problem,) = check(name, {"dryRun": True}, cluster_kubernetes_version="1.31.0")
    assert problem.action == "Run with --check instead."


@pytest.mark.parametrize(
    ("name", "path", "fixed", "other"),
    [
        (CLUSTER_CONFIGURATION, ("certificatesDir",), "/etc/kubernetes/pki", "/srv/pki"),
        (INIT, ("localAPIEndpoint", "bindPort"), 6443, 443),
        (JOIN, ("caCertPath",), "/etc/kubernetes/pki/ca.crt", "/srv/ca.crt"),
        (KUBELET, ("staticPodPath",), "/etc/kubernetes/manifests", "/srv/manifests"),
    ],
)
def test_values_that_the_collection_needs_cannot_change(
    name: str, path: tuple[str, ...], fixed: Any, other: Any
) -> None:
    for value, count in ((fixed, 0), (other, 1)):
        body: Any = value
        for key in reversed(path):
            body = {key: body}
        assert len(check(name, body)) == count


@pytest.mark.parametrize(
    ("name", "body", "variable"),
    [
        (KUBELET, {"cgroupDriver": "cgroupfs"}, "cluster_cgroup_driver"),
        (KUBELET, {"clusterDomain": "example.com"}, "cluster_dns_domain"),
        (KUBELET, {"clusterDNS": ["10.96.0.53"]}, "10.96.0.10"),
        (KUBE_PROXY, {"clusterCIDR": "10.0.0.0/16"}, "cluster_pod_subnet"),
        (INIT, {"nodeRegistration": {"kubeletExtraArgs": {"cgroup-driver": "cgroupfs"}}}, "cluster_cgroup_driver"),
        (JOIN, {"nodeRegistration": {"kubeletExtraArgs": {"cluster-domain": "a"}}}, "cluster_dns_domain"),
        (
            JOIN,
            {"nodeRegistration": {"kubeletExtraArgs": [{"name": "hostname-override", "value": "a"}]}},
            "none",
        ),
    ],
)
def test_field_that_contradicts_a_variable_is_an_error(name: str, body: Any, variable: str) -> None:
    (problem,) = check(name, body)
    assert variable in problem.expected


@pytest.mark.parametrize(
    ("name", "body", "variables"),
    [
        (KUBELET, {"cgroupDriver": "cgroupfs"}, {"cluster_cgroup_driver": "cgroupfs"}),
        (KUBELET, {"clusterDNS": ["10.96.0.10", "169.254.20.10", "192.0.2.53"]}, {}),
        (KUBELET, {"clusterDNS": ["10.96.0.53"]}, {"cluster_kubeadm_skip_phases": ["addon/coredns"]}),
        (KUBELET, {"clusterDNS": ["10.96.0.53"]}, {"cluster_configuration": {"dns": {"disabled": True}}}),
        (KUBELET, {"clusterDNS": ["fd00::a"]}, {"cluster_service_subnet": "10.96.0.0/12,fd00::/112"}),
        (KUBELET, {"clusterDNS": ["10.96.0.53"]}, {"cluster_service_subnet": "malformed"}),
        (KUBE_PROXY, {"clusterCIDR": "10.244.0.0/16"}, {}),
        (KUBE_PROXY, {"mode": "ipvs"}, {"cluster_kubernetes_version": "1.36.0"}),
        (JOIN, {"nodeRegistration": {"kubeletExtraArgs": {"cgroup-driver": "systemd"}}}, {}),
        (CLUSTER_CONFIGURATION, {"etcd": {"local": {"dataDir": "/srv/etcd"}}}, {}),
    ],
)
def test_field_that_agrees_with_the_variables_is_accepted(name: str, body: Any, variables: dict[str, Any]) -> None:
    assert check(name, body, **variables) == []


@pytest.mark.parametrize(
    ("version", "mode", "count"),
    [("1.35.0", "ipvs", 1), ("1.36.1", "iptables", 0), ("1.34.0", "ipvs", 0), ("", "ipvs", 0)],
)
def test_deprecated_mode_of_kube_proxy_is_a_warning(version: str, mode: str, count: int) -> None:
    variables = {"cluster_kubernetes_version": version, KUBE_PROXY: {"mode": mode}}
    assert len(kubeadm_input.warnings(variables)) == count


BAD = {"nodeRegistration": {"taint": []}}


def test_error_in_the_variables_of_all_hosts_is_reported_once() -> None:
    problems = kubeadm_input.check_all({**VARIABLES, JOIN: BAD}, {"cp1": {JOIN: BAD}, "w1": {JOIN: BAD}})
    assert [(problem.host, problem.subject) for problem in problems] == [
        (CLUSTER, "cluster_join_configuration.nodeRegistration.taint")
    ]


def test_error_in_the_variables_of_one_host_names_the_host() -> None:
    problems = kubeadm_input.check_all({**VARIABLES, JOIN: {}}, {"cp1": {JOIN: {}}, "w1": {JOIN: BAD}})
    assert [problem.host for problem in problems] == ["w1"]


@pytest.mark.parametrize(
    ("name", "field"), [(INIT, "nodeRegistration"), (INIT, "localAPIEndpoint"), (JOIN, "nodeRegistration")]
)
def test_field_without_a_value_is_an_error(name: str, field: str) -> None:
    """It would remove the values of the collection, such as the node's name."""
    (problem,) = check(name, {field: None})
    assert (problem.subject, problem.found) == (f"{name}.{field}", "nothing")


@pytest.mark.parametrize("name", kubeadm_input.KINDS)
def test_variable_without_a_value_is_an_error(name: str) -> None:
    """Roles cannot merge it with their own values."""
    (problem,) = kubeadm_input.check_all({**VARIABLES, name: None}, {"cp1": {name: None}})
    assert (problem.host, problem.subject, problem.found) == ("cp1", name, "nothing")


def test_error_in_the_variables_of_a_group_is_reported_once() -> None:
    problems = kubeadm_input.check_all(VARIABLES, {f"w{index}": {JOIN: BAD} for index in range(100)})
    assert [problem.host for problem in problems] == [CLUSTER]


@given(st.dictionaries(st.sampled_from([*kubeadm_input.KINDS, *VARIABLES]), anything), anything)
def test_any_value_gives_errors_and_no_exception(variables: dict[str, Any], of_host: Any) -> None:
    own = dict.fromkeys(kubeadm_input.KINDS, of_host)
    for problem in kubeadm_input.check_all(variables, {"cp1": own}):
        assert problem.subject.startswith("cluster_")


def test_errors_in_configurations_are_reported_with_all_others() -> None:
    variables = {
        **VARIABLES,
        "cluster_control_plane_endpoint": "lb",
        "cluster_configuration": {"apiserver": {}},
    }
    groups = {"control_plane": frozenset(("cp1",)), "workers": frozenset[str]()}
    problems = cluster_input.check(variables, groups, {"cp1": {JOIN: BAD}})
    assert {problem.subject for problem in problems} == {
        "cluster_control_plane_endpoint",
        "cluster_configuration.apiserver",
        "cluster_join_configuration.nodeRegistration.taint",
    }


@pytest.mark.parametrize(
    ("labels", "refused"),
    [
        ("example.com/rack=7,rack=7,node.kubernetes.io/pool=a,topology.kubernetes.io/zone=z", ""),
        ("rack=7,node-role.kubernetes.io/worker=", "node-role.kubernetes.io/worker="),
        ("kubernetes.io/role=a,x.k8s.io/b=c", "kubernetes.io/role=a, x.k8s.io/b=c"),
        ("gpu, zone=b,rack=7 floor=3,/a=b,", "rack=7 floor=3, /a=b"),
    ],
)
@pytest.mark.parametrize("name", [INIT, JOIN])
def test_labels_that_prevent_the_start_of_the_kubelet_are_an_error(name: str, labels: str, refused: str) -> None:
    found = check(name, {"nodeRegistration": {"kubeletExtraArgs": {"node-labels": labels}}})
    assert [problem.found for problem in found] == ([f"the flag node-labels with {refused}"] if refused else [])
    assert all(problem.action == "Set cluster_node_labels instead." for problem in found)
