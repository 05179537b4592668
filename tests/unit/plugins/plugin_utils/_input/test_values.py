# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan refuses values that another program would ignore or misread, and names what has no effect."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._common import proxy
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import describe
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import input_problems
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import (
    cluster_input,
    misspelt_names,
    variables,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import GROUPS, Inventory
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import trust_as_template
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars

ROOT = Path(__file__).resolve().parents[5]
CLUSTER = {"cluster_kubernetes_version": "1.36.2", "cluster_control_plane_endpoint": "192.0.2.10:6443"}
CA = certificates.authority().pem
SKIP, ENDPOINT = "cluster_kubeadm_skip_phases", "cluster_control_plane_endpoint"


def load(given: dict[str, Any], **groups: list[str]) -> Inventory:
    groups = {**dict.fromkeys(GROUPS, []), "control_plane": ["cp1"], "load_balancers": ["lb1"], **groups}
    hosts = {host: {**CLUSTER, **given} for names in groups.values() for host in names}
    return Inventory({**groups, "scope": sorted(hosts)}, task_vars(hosts), Templar(None))


def errors(given: dict[str, Any], **groups: list[str]) -> str:
    return describe(input_problems(load(given, **groups)))


def flag(name: str, value: Any) -> dict[str, Any]:
    return {"apiServer": {"extraArgs": {name: value}}}


def mirror(endpoint: str = "https://a.example.com", **more: str) -> dict[str, Any]:
    return {"docker.io": [{"endpoint": endpoint, **more}]}


REFUSED = [
    *(("load_balancer_idle_timeout", one, "unit") for one in (3600, "86400", "1h30m", "1.5h", "25d", "1 h", True)),
    ("load_balancer_max_connections", "8e3", "whole number"),
    ("load_balancer_backend_port", 70000, "65535"),
    ("load_balancer_bind_address", "192.0.2.1 ssl", "an address"),
    ("load_balancer_transparent", "y", "true or false"),
    ("cluster_load_balancer_bind_address", "[2001:db8::1", "an IP address"),
    ("cluster_node_address", "2001:db8::1%a b", "an IP address"),
    ("cluster_virtual_ip", "2001:db8::1%a", "an address such as"),
    ("cluster_pod_subnet", "2001:db8::%a/56", "zone"),
    ("cluster_virtual_ip_interface", "eth0 eth1", "one network interface"),
    ("cluster_cni_bin_dir", "/opt/cni\u200b/bin", "invisible"),
    ("cluster_kubeconfig_path", "a\nb", "line end"),
    *(("cluster_bin_dir", one, "systemd") for one in ("/opt/my tools", "/opt/100%", "/opt/$x", "/opt/o'x")),
    ("kubernetes_packages_bin_dir", "/opt/my tools", "systemd"),
    *(("cluster_cri_socket", one, "without spaces") for one in ("/run/a #b", "/run/a:", "unix:///run/a%41")),
    ("worker_join_cri_socket", "tcp://a:1", "unix://"),
    ("virtual_ip_password", "#abc", "special meaning"),
    ("virtual_ip_password", "123456789", "9 characters"),
    ("virtual_ip_advert_seconds", 500, "40.95"),
    ("virtual_ip_image", "https://a/b c", "an image"),
    ("preflight_sysctls", {"net.ipv4.ip_forward": True}, "Write 1"),
    ("preflight_sysctls", {"a.b": "1\nc.d = 2"}, "one line"),
    ("preflight_kernel_modules", {"ip_vs ip_vs_rr": "/a"}, "kernel modules"),
    ("preflight_hosts", {"a b": "192.0.2.1"}, "without spaces"),
    ("preflight_more_packages", "curl", "a list"),
    ("container_runtime_environment", {"A B": "c"}, "environment variables"),
    *(("cluster_proxy", {"no_proxy": one}, "commas") for one in ("a\nb\n", "a b", "a;b", ["a\nb"])),
    *(("cluster_proxy", {"no_proxy": [one]}, "10.0.0.0/8") for one in ("10.*", "https://a", '"a"', "10.0.0.0/33")),
    ("cluster_registry_mirrors", mirror("https://a/v2/proxy"), "Write https://a/proxy."),
    ("container_runtime_registry_mirrors", mirror("https://a/v2/"), "Write https://a."),
    ("cluster_registry_mirrors", mirror("https://a/b, https://c"), "each mirror"),
    ("cluster_registry_mirrors", {"index.docker.io": ["https://a"]}, "docker.io for Docker Hub"),
    ("cluster_registry_mirrors", mirror(ca=CA.replace("\n", " ")), "after |"),
    ("cluster_registry_mirrors", mirror(ca=CA[:100] + CA[165:]), "damaged"),
    ("container_runtime_registry_credentials", {"a": {"username": "b"}}, "a username and a password"),
    ("cluster_containerd_settings", {"plugins.cri": {}}, "without dots"),
    ("cluster_containerd_settings", {"plugins": "a"}, "a mapping"),
    ("cluster_containerd_cri_settings", {"plugins": {}}, "below the name"),
    ("cluster_crio_settings", {"runtime": {"pids_limit": 1}}, "below crio"),
    ("cluster_containerd_repository", "https://a/deb", "Add the slash"),
    ("cluster_package_key", "keys/Release.key", "file://"),
    ("cluster_crio_key", "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nQUJD", "the key itself"),
    ("cluster_configuration", flag("emulated-version", 1.30), "quotes"),
    ("cluster_configuration", flag("oidc-client-id", 1234.5670), "quotes"),
    ("cluster_configuration", flag("event-ttl", 3600), "3600s"),
    ("cluster_configuration", {"etcd": {"local": {"extraArgs": [{"name": "a", "value": 8.0e9}]}}}, "quotes"),
    ("cluster_join_configuration", {"nodeRegistration": {"kubeletExtraArgs": {"kube-reserved": "a=1, b=2"}}}, "split"),
    ("control_plane_init_kubelet", {"maxPod": 1}, "Did you mean maxPods?"),
    *(("cluster_patches", {"etcd.yaml": one}, "lookup(") for one in ("patches/etcd.yaml", "# nothing\n", "7")),
    ("worker_join_patches", {"etcd.yaml": "patches/etcd.yaml"}, "lookup("),
    ("cluster_patches", {"etcd.yaml": "a: b: c"}, "in line 1"),
    ("cluster_patches", {"etcd.yaml": "- op: remove\n  path: /a"}, "+json"),
    ("cluster_patches", {"etcd.yaml": {"containers": []}}, "spec.containers"),
    ("cluster_patches", {"etcd+json.yaml": [{"op": "set", "path": "/a"}]}, "replace"),
    ("cluster_patches", {"etcd+json.yaml": [{"op": "add", "path": "spec.a"}]}, "with /"),
    (SKIP, ["kube-proxy"], "Did you mean addon/kube-proxy?"),
    (SKIP, ["addon/all"], "Did you mean addon?"),
    (SKIP, ["addon/coredns,addon/kube-proxy"], "each phase"),
    ("control_plane_init_skip_phases", ["coredns"], "addon/coredns"),
    ("cluster_kubeadm_ignore_preflight_errors", ["NumCPU Mem"], "each name"),
    ("cni_pod_subnet", "10.0.0.0/16 --x", "a network"),
    ("cni_manifests", [7], "a path"),
    *(("cluster_network", one, "Did you mean none?") for one in ("None", "NONE", "null", False)),
    ("cluster_network", "Calico", "Did you mean calico?"),
    ("cluster_etcd_topology", "internal", "Did you mean stacked?"),
    ("cluster_architecture", "x86_64", "Did you mean amd64?"),
    ("cluster_iptables", True, "Choose one"),
    (ENDPOINT, "https://192.0.2.10:6443/", "without the scheme, as 192.0.2.10:6443."),
    (ENDPOINT, "K8s.example.com:6443", "such as k8s.example.com:6443."),
    (ENDPOINT, "2001:db8::10:6443", "such as '[2001:db8::10]:6443'."),
    (ENDPOINT, "2001:db8::10", "such as '[2001:db8::10]:6443'."),
    (ENDPOINT, "[2001:db8::10%a b]:6443", "host:port"),
    ("cni_endpoint", "https://a:6443", "as a:6443"),
]
ACCEPTED = [
    *(("load_balancer_idle_timeout", one) for one in ("1h", "3600s", "24d", 3_600_000, 0)),
    ("load_balancer_bind_address", "lb.example.com"),
    ("virtual_ip_password", 12345678),
    ("etcd_data_dir", "/var/lib"),  # without etcd hosts, nothing reads it
    ("cluster_bin_dir", "/opt/ツール+1/bin"),
    ("cluster_cni_bin_dir", "/opt/my tools/bin"),
    ("cluster_proxy", {"no_proxy": "a_b, .c,\n*.d,e:5000,10.0.0.1/8,::1,[::2]:443,fd00::/8,*\n"}),
    ("cluster_registry_mirrors", mirror("https://a/proxy/v2x/", ca="\ufeff" + CA.replace("\n", "\r\n"))),
    ("cluster_containerd_settings", {"plugins": {"io.containerd.grpc.v1.cri": {}}}),
    ("cluster_configuration", flag("emulated-version", 1.35)),
    ("cluster_configuration", flag("emulated-version", "1.30")),
    ("cluster_configuration", flag("goaway-chance", 0.001)),
    ("cluster_configuration", flag("min-request-timeout", 1800)),
    ("cluster_configuration", flag("shutdown-delay-duration", 0)),
    ("cluster_configuration", flag("oidc-groups-prefix", "our staff: ")),
    ("cluster_patches", {"etcd.yaml": "metadata: {}\n---\nspec: {}\n", "kubeletconfiguration.yaml": {"maxPods": 1}}),
    ("cluster_patches", {"etcd+json.json": '[\n\t{"op": "remove", "path": "/a"}\n]'}),
    ("control_plane_init_skip_phases", "addon/coredns,addon/kube-proxy"),
]


@pytest.mark.parametrize(("name", "value", "says"), REFUSED, ids=[row[0] for row in REFUSED])
def test_value_is_refused_with_the_right_form(name: str, value: Any, says: str) -> None:
    (line,) = errors({name: value}).splitlines()
    assert re.match(rf"\w+: {name}\b.*\[(Invalid|Unknown)Variable]", line)
    assert says in line


@pytest.mark.parametrize(("name", "value"), ACCEPTED, ids=[row[0] for row in ACCEPTED])
def test_value_that_works_is_accepted(name: str, value: Any) -> None:
    assert errors({name: value}) == ""


def test_plan_reads_the_manifests_of_the_role() -> None:
    assert [source.place for source in load({"cni_manifests": ["a.yml"]}).manifests_of_role()] == ["a.yml"]


def test_mirror_gets_its_ca_without_a_byte_order_mark() -> None:
    assert container_runtimes.parse_mirrors(mirror(ca=f"\ufeff{CA}\ufeff{CA}"))["docker.io"][0].ca == CA + CA


def test_exception_of_the_proxy_keeps_the_brackets_before_its_port() -> None:
    assert proxy.environment({"https": "a", "no_proxy": "[::2]:443,[::3]"})["no_proxy"].endswith(",[::2]:443,::3")


@pytest.mark.parametrize("password", ["p{{k7Qx}}z", "{{k7Qx}}", "p{%k7Qx", "{{ 1 | k7Qx }}", "{{ {}.k7Qx }}"])
@pytest.mark.parametrize(
    "name", ["cluster_registry_credentials", "virtual_ip_password", "ansible_become_password", "cluster_proxy"]
)
def test_password_that_looks_like_a_template_is_not_shown(name: str, password: str) -> None:
    value = {
        "cluster_registry_credentials": {"a": {"username": "b", "password": trust_as_template(password)}},
        "cluster_proxy": {"https": trust_as_template(f"http://b:{password}@a")},
    }.get(name, trust_as_template(password))
    text = errors({name: value})
    assert "!unsafe" in text
    assert "k7Qx" not in text


def test_undefined_variable_of_the_vault_is_named() -> None:
    assert "vault_vrrp" in errors({"cluster_virtual_ip_password": trust_as_template("{{ vault_vrrp }}")})


def test_control_plane_needs_a_name_for_haproxy_only_with_load_balancers() -> None:
    assert "[Hostname]" in errors({"ansible_connection": "local"}, control_plane=["cp 1"])
    assert errors({"ansible_connection": "local"}, control_plane=["cp 1"], load_balancers=[]) == ""


def test_group_etcd_with_the_control_planes_is_to_be_removed() -> None:
    assert errors({}, etcd=["cp1"]).startswith("cluster: group etcd: found cp1, expected no host")


@pytest.mark.parametrize(
    ("name", "right"),
    [
        ("cluser_pod_subnet", "cluster_pod_subnet"),
        ("clusterPodSubnet", "cluster_pod_subnet"),
        ("pod_subnet", "cluster_pod_subnet"),
        ("k8s_service_subnet", "cluster_service_subnet"),
        ("kube_pods_subnet", "cluster_pod_subnet"),
        ("ip", "cluster_node_address"),
        ("container_manager", "cluster_container_runtime"),
        ("etcd_topology", "cluster_etcd_topology"),
        ("virtual_ip", "cluster_virtual_ip"),
        ("virtual_ip_address", "cluster_virtual_ip"),
        ("loadbalancer_idle_timeout", "load_balancer_idle_timeout"),
        ("upgrade_bach", "upgrade_batch"),
        ("snapshot_publickey", "snapshot_public_key"),
    ],
)
def test_variable_without_an_effect_is_a_warning_with_the_right_name(name: str, right: str) -> None:
    (warning,) = load({name: "a"}).misspelt()
    assert (warning.subject, warning.action) == (f"variable {name}", f"Did you mean {right}?")


@pytest.mark.parametrize(
    "given",
    [
        {"users": [], "name": "a", "ntp_server": "a", "user_name": "a"},
        {"pod_subnet": "10.1.0.0/16", "cluster_pod_subnet": "10.1.0.0/16"},
        {"ip": "192.0.2.11", "ansible_host": trust_as_template("{{ ip }}")},
        {"http_proxy": "a", "preflight_packages": [trust_as_template("{{ http_proxy }}")]},
    ],
)
def test_own_variables_of_the_user_are_no_warning(given: dict[str, Any]) -> None:
    inventory = load(given)
    input_problems(inventory)
    assert inventory.misspelt() == []


def test_names_that_the_collection_sets_are_no_warning() -> None:
    paths = [path for folder in ("playbooks", "roles", "extensions") for path in (ROOT / folder).rglob("*.yml")]
    registered = {word for path in paths for word in re.findall(r"register: (\w+)", path.read_text())}
    documents = "".join(path.read_text() for path in (ROOT / "docs").rglob("*.md"))
    registered |= {*re.findall(r"-e '?(\w+)=", documents)}
    given = [*variables.VARIABLES]
    assert [name for name in registered if variables.without_effect("a", name, given)] == []


def test_none_of_an_ini_inventory_is_a_warning_for_the_network() -> None:
    (warning,) = load({"cluster_network": None, "inventory_file": "/a/hosts.ini"}).misspelt()
    assert "Did you mean none" in warning.action
    assert load({"cluster_network": None, "inventory_file": "/a/hosts.yml"}).misspelt() == []


def test_tables_have_only_variables_that_exist() -> None:
    checked = {name for name, option in variables.OPTIONS.items() if option.form or option.stands_for}
    assert checked <= variables._role_options().keys()
    stood_for = {option.stands_for for option in variables.OPTIONS.values() if option.stands_for}
    assert {*stood_for, *misspelt_names._COMMON_NAMES.values()} <= variables.VARIABLES.keys()


@pytest.mark.parametrize(
    ("name", "right"),
    [
        *((one, "workers") for one in ("kube-node", "kube_nodes", "Workers", "k8s-workers", "worker_nodes", "nodes")),
        *((one, "control_plane") for one in ("kube-master", "kube_control_plane", "control-plane", "server", "cp")),
        *((one, "load_balancers") for one in ("lb", "lbs", "haproxy", "load-balancer")),
        ("etcd_nodes", "etcd"),
        *((one, None) for one in ("all", "ungrouped", "k8s_cluster", "databases", "web_servers")),
    ],
)
def test_group_of_another_installer_has_its_name_here(name: str, right: str | None) -> None:
    assert misspelt_names.group(name) == right


def test_each_host_in_none_of_the_groups_is_named_once() -> None:
    groups = {"all": ["cp1", "a", "b", "c", "localhost"], "control_plane": ["cp1"], "gpu": ["b"], "kube-node": ["c"]}
    refused, warned = cluster_input.unused_groups(groups, GROUPS)
    assert [problem.found.split(", which")[0] for problem in (*refused, *warned)] == ["c", "a, b"]


def test_inventory_without_a_control_plane_gets_the_new_name_of_each_group() -> None:
    found = cluster_input.no_control_plane({"kube_control_plane": ["m1"], "etcd": ["m1"], "kube_node": ["w1"]})
    assert [(one.subject, one.expected) for one in found[1:]] == [
        ("group kube_control_plane", "the group control_plane"),
        ("group kube_node", "the group workers"),
    ]
