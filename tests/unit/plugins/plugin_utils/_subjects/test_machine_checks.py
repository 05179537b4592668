# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts that cannot become nodes are refused, each with all of its problems."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import advice
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import machine_needs
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.machine_needs import Needs
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import firewalls, machine_checks
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts.machine_checks import Candidate, Finding

FIT = {
    "hostname": "cp1",
    "os": "debian 12",
    "kernel": "6.1.0-56-cloud-amd64",
    "container": False,
    "cpus": 2,
    "memory_mb": 1700,
    "time": 1_000_000.0,
    "machine_id": "a",
    "product_uuid": None,
    "mac": "02:00:00:00:00:01",
    "cgroups": {"version": 2, "controllers": ["cpu", "cpuset", "io", "memory", "pids"]},
    "addresses": ["192.0.2.11", "2001:db8::11"],
    "default_route": True,
    "listening": [22],
    "owners": {"22": "sshd, process 1"},
    "services": ["chrony"],
    "name_servers": ["192.0.2.53"],
    "disks": {"/var/lib/etcd": {"free_mb": 20000, "size_mb": 100000}},
    "occupied": {},
}
V1 = {"version": 1, "controllers": ["cpu", "cpuacct", "cpuset", "devices", "freezer", "memory", "pids"]}
PLAIN = Needs()
versions = st.integers(20, 36).map(lambda minor: Version(minor, 0))


def candidate(name: str = "cp1", *, control_plane: bool = True, joins: bool = True, **machine: Any) -> Candidate:
    address = machine.pop("address", "192.0.2.11")
    return Candidate("cp1", name, address, {**FIT, **machine}, control_plane, joins)


def check(*arguments: Any, version: int = 20, needs: Needs = PLAIN, **keywords: Any) -> list[Finding]:
    return machine_checks.check_new_node(candidate(*arguments, **keywords), Version(version, 0), needs)


def refused(*arguments: Any, needs: Needs = PLAIN, **keywords: Any) -> list[str]:
    """Codes of the errors."""
    findings = check(*arguments, needs=needs, **keywords)
    return [problem.code for problem in machine_checks.sort_out(findings, {"cp1"}, needs)[0]]


def warned(*arguments: Any, needs: Needs = PLAIN, **keywords: Any) -> list[str]:
    """Codes of the warnings."""
    findings = check(*arguments, needs=needs, **keywords)
    return [problem.code for problem in machine_checks.sort_out(findings, {"cp1"}, needs)[1]]


@given(versions, st.booleans())
def test_minimum_machine_is_accepted_for_each_version(version: Version, control_plane: bool) -> None:
    assert machine_checks.check_new_node(candidate(control_plane=control_plane), version, Needs()) == []


@given(st.sets(st.sampled_from(sorted(FIT))), versions)
def test_missing_facts_cause_no_error(missing: set[str], version: Version) -> None:
    machine = {key: value for key, value in FIT.items() if key not in missing}
    found = machine_checks.check_new_node(dataclasses.replace(candidate(), machine=machine), version, Needs())
    assert [finding for finding in found if finding.status == "fail"] == []


def test_all_problems_are_reported_at_once() -> None:
    found = check("CP_1", cpus=1, memory_mb=1699, listening=[22, 6443, 2379], owners={"6443": "haproxy, process 7"})
    assert [finding.problem.code for finding in found] == ["Hostname", "Port-2379", "Port-6443", "NumCPU", "Mem"]
    assert found[2].problem.found == "in use by haproxy, process 7"


def test_worker_has_lower_limits() -> None:
    small = {"cpus": 1, "memory_mb": 500, "listening": [6443, 2379, 10257]}
    assert check(control_plane=False, occupied={"/var/lib/etcd": ["member"]}, **small) == []
    assert refused(control_plane=False, listening=[10250]) == ["Port-10250"]


def test_external_etcd_needs_no_ports_and_no_folder() -> None:
    elsewhere = Needs.of({}, external_etcd=True)
    taken: dict[str, Any] = {"listening": [2379], "occupied": {"/var/lib/etcd": ["lost+found"]}}
    assert refused(needs=elsewhere, **taken) == []
    assert refused(**taken) == ["Port-2379", "DirAvailable--var-lib-etcd"]


@pytest.mark.parametrize(
    "arguments",
    [{"service-node-port-range": "31000-31010"}, [{"name": "service-node-port-range", "value": "31000-31010"}]],
)
def test_program_on_a_node_port_is_a_warning(arguments: Any) -> None:
    variables = {"cluster_configuration": {"apiServer": {"extraArgs": arguments}}}
    needs = Needs.of(variables, external_etcd=False)
    assert warned(needs=needs, listening=[30999, 31011]) == []
    assert warned(needs=needs, listening=[31000]) == ["NodePorts"]
    assert warned(listening=[30999]) == ["NodePorts"]


def test_manifests_are_refused_only_for_joins_up_to_1_22() -> None:
    occupied = {"/etc/kubernetes/manifests": ["kube-vip.yaml"]}
    assert refused(occupied=occupied, version=22) == ["DirAvailable--etc-kubernetes-manifests"]
    assert refused(occupied=occupied, version=23) == refused(occupied=occupied, version=22, joins=False) == []


@pytest.mark.parametrize("name", ["NumCPU", "numcpu", "all", "Mem"])
def test_an_ignored_error_is_a_warning(name: str) -> None:
    needs = Needs.of({machine_needs.IGNORE_VARIABLE: [name]}, external_etcd=False)
    ignored = name != "Mem"
    assert refused("a_b", cpus=1, needs=needs) == ["Hostname"] + ([] if ignored else ["NumCPU"])
    assert warned("a_b", cpus=1, needs=needs) == (["NumCPU"] if ignored else [])


def test_an_ignored_warning_is_hidden() -> None:
    needs = Needs.of({machine_needs.IGNORE_VARIABLE: ["NumCPU", "TimeSync"]}, external_etcd=False)
    assert warned(services=[], needs=needs) == []
    findings = check(cpus=1, memory_mb=1)
    errors, warnings = machine_checks.sort_out(findings, set(), needs)
    assert (errors, [problem.code for problem in warnings]) == ([], ["Mem"])


UNFIT = candidate(
    "x_y",
    address="127.0.0.1",
    os="arch",
    cpus=0,
    memory_mb=1,
    listening=[6443],
    kernel="2.6.32",
    cgroups={"version": 2, "controllers": []},
    default_route=False,
    disks={"/var/log": {"free_mb": 0, "size_mb": 8000}},
    occupied={"/var/lib/etcd": ["member"]},
)


def test_each_error_is_ignored_by_the_code_that_it_prints() -> None:
    findings = [
        *machine_checks.check_new_node(UNFIT, Version(36, 0), PLAIN),
        *machine_checks.check_distinct({"cp1": FIT, "cp2": FIT}),
    ]
    errors, _warnings = machine_checks.sort_out(findings, {"cp1"}, PLAIN)
    hints = {error.code: f"add {error.code} to {machine_needs.IGNORE_VARIABLE}" in error.action for error in errors}
    assert [code for code, hint in hints.items() if not hint] == ["Hostname"]
    needs = Needs.of({machine_needs.IGNORE_VARIABLE: list(hints)}, external_etcd=False)
    assert [error.code for error in machine_checks.sort_out(findings, {"cp1"}, needs)[0]] == ["Hostname"]


@pytest.mark.parametrize("name", ["node1", "node-1.example.com", "1", "a" * 63])
def test_valid_node_name_is_accepted(name: str) -> None:
    assert check(name) == []


@pytest.mark.parametrize("name", ["", "Node1", "node_1", "-node", "node-", "a..b", "node.", "a" * 254, "localhost"])
def test_invalid_node_name_is_refused(name: str) -> None:
    assert refused(name) == ["Hostname"]


@pytest.mark.parametrize(
    "system",
    ["debian 13", "ubuntu 22.04", "ubuntu 24.04", "rocky 9.4", "almalinux 10.0", "centos 9", "ol 9.5"],
)
def test_supported_system_is_accepted(system: str) -> None:
    assert check(os=system) == []


@pytest.mark.parametrize(
    "system", ["", "debian", "debian 11", "ubuntu 20.04", "ubuntu 24", "rhel 8.10", "arch", "fedora 42"]
)
def test_other_system_is_refused_unless_ignored(system: str) -> None:
    assert refused(os=system) == ["OperatingSystem"]
    needs = Needs.of({machine_needs.IGNORE_VARIABLE: ["OperatingSystem"]}, external_etcd=False)
    assert refused(os=system, needs=needs) == []


@pytest.mark.parametrize(
    ("kernel", "version", "fit"),
    [
        ("3.10.0-1160.el7.x86_64", 31, True),
        ("4.18.0-553.el8_10.x86_64", 31, True),
        ("4.18.0-553.el8_10.x86_64", 32, False),
        ("5.14.0-503.el9.x86_64", 33, True),
        ("5.14.0-503.el9.x86_64", 34, True),
        ("5.15.0-100-generic", 36, True),
        ("6.18.44-fc", 36, True),
        ("2.6.32", 20, False),
    ],
)
def test_kernel_has_the_limits_of_kubeadm(kernel: str, version: int, fit: bool) -> None:
    assert refused(kernel=kernel, version=version) == ([] if fit else ["SystemVerification"])


@pytest.mark.parametrize(
    ("machine", "codes"),
    [
        ({"kernel": "5.14.0-570.12.1.el9_6.x86_64"}, []),
        ({"kernel": "5.19.0-50-generic"}, ["SystemVerification"]),
        ({"os": "ubuntu 26.04"}, ["OperatingSystem"]),
        ({"os": "rocky 11.0"}, ["OperatingSystem"]),
    ],
)
def test_newer_systems_and_unusual_kernels_are_only_warnings(machine: dict, codes: list[str]) -> None:
    assert [(one.problem.code, one.status == "fail") for one in check(version=36, **machine)] == [
        (code, False) for code in codes
    ]


def test_traffic_of_calico_is_named() -> None:
    (found,) = check(services=["firewalld", "chronyd"], needs=Needs(network="calico"))
    assert "179/tcp" in found.problem.expected
    assert "disable --now firewalld" in found.problem.action


def test_control_groups_version_1_needs_two_settings_from_1_35_on() -> None:
    told = {"cluster_kubelet_configuration": {"failCgroupV1": False}}
    ignored = {machine_needs.IGNORE_VARIABLE: ["SystemVerification"]}
    stopped = {
        name: refused(cgroups=V1, version=35, needs=Needs.of(variables, external_etcd=False)) != []
        for name, variables in {"": {}, "told": told, "ignored": ignored, "both": {**told, **ignored}}.items()
    }
    assert stopped == {"": True, "told": True, "ignored": True, "both": False}
    assert (refused(cgroups=V1, version=34), warned(cgroups=V1, version=34)) == ([], ["SystemVerification"])
    assert check(cgroups=V1, version=30) == []


def test_missing_controller_is_refused() -> None:
    (finding,) = check(cgroups={"version": 2, "controllers": ["cpu", "cpuset", "pids"]})
    assert finding.problem.found == "no memory"
    assert finding.problem.code == "SystemVerification"
    assert advice.after("site", [finding.problem], []) is None


@pytest.mark.parametrize("address", ["", "127.0.0.1", "169.254.1.1", "0.0.0.0", "192.0.2.99", "fe80::1", "cp1"])
@pytest.mark.parametrize("control_plane", [True, False])
def test_unusable_address_is_refused(address: str, control_plane: bool) -> None:
    """API servers advertise it, and kubelets register their nodes with it."""
    assert refused(address=address, control_plane=control_plane) == ["AdvertiseAddress"]


@pytest.mark.parametrize(
    ("source", "control_plane", "codes"),
    [
        ("2001:db8::11", False, ["AdvertiseAddress"]),
        ("2001:db8::a", True, ["AdvertiseAddress"]),
        ("2001:db8::a", False, []),
    ],
)
def test_temporary_address_is_refused(source: str, control_plane: bool, codes: list[str]) -> None:
    assert refused(address="2001:db8::11", control_plane=control_plane, temporary_source=source) == codes


def test_ipv6_address_is_accepted() -> None:
    assert refused(address="2001:db8::11") == []


def test_host_without_a_default_route_is_refused() -> None:
    assert refused(default_route=False, control_plane=False) == ["DefaultRoute"]


def test_full_disk_is_an_error_and_an_almost_full_one_a_warning() -> None:
    disks = {"/var/lib/etcd": {"free_mb": 1999, "size_mb": 8000}, "/var/log": {"free_mb": 1999, "size_mb": 8000}}
    (finding,) = check(disks=disks)
    assert "/var/lib/etcd, /var/log" in finding.problem.found
    assert refused(disks=disks) == ["DiskSpace"]
    filling = {"/var/log": {"free_mb": 14000, "size_mb": 100000}}
    assert (refused(disks=filling), warned(disks=filling)) == ([], ["DiskSpace"])


def test_missing_time_synchronization_is_a_warning_except_in_containers() -> None:
    assert warned(services=[]) == ["TimeSync"]
    assert warned(services=[], container=True) == []


@pytest.mark.parametrize(
    ("services", "subject", "commands"),
    [
        (
            ["firewalld"],
            "firewalld",
            "firewall-cmd --permanent --add-port=2379/tcp --add-port=10250/tcp && "
            "firewall-cmd --permanent --add-interface=eth1 && "
            "firewall-cmd --permanent --add-source=10.244.0.0/16 && firewall-cmd --reload",
        ),
        (
            ["ufw"],
            "ufw",
            "ufw allow 2379/tcp && ufw allow 10250/tcp && "
            "ufw route allow from 10.244.0.0/16 && ufw route allow to 10.244.0.0/16",
        ),
        ([], "firewall", "nft list ruleset"),
    ],
)
def test_what_a_firewall_blocks_is_an_error_with_the_commands(services: list[str], subject: str, commands: str) -> None:
    needs = Needs.of({"cluster_pod_subnet": "10.244.0.0/16"}, external_etcd=False)
    blocked = ["pod traffic", "2379/tcp", "10250/tcp", "8472/udp"]
    (finding,) = check(services=["chrony", *services], blocked=blocked, interface="eth1", needs=needs)
    assert (finding.problem.subject, finding.problem.found) == (subject, "2379/tcp, 10250/tcp, pod traffic blocked")
    assert f"`{commands}`" in finding.problem.action
    assert finding.status == "fail"


def test_docker_that_drops_the_packets_of_pods_is_a_warning_with_the_commands() -> None:
    needs = Needs.of({"cluster_pod_subnet": "10.244.0.0/16"}, external_etcd=False)
    (finding,) = check(runtimes=["containerd", "dockerd"], blocked=["pod traffic"], needs=needs)
    assert (finding.problem.subject, finding.status == "fail") == ("Docker", False)
    assert "`iptables -I DOCKER-USER -s 10.244.0.0/16 -j ACCEPT && iptables" in finding.problem.action


def test_firewall_that_blocks_only_what_others_need_is_no_problem() -> None:
    assert check(services=["chrony", "ufw"], blocked=["2379/tcp", "6443/tcp"], control_plane=False) == []
    external = Needs.of({}, external_etcd=True)
    assert check(services=["chrony", "ufw"], blocked=["2379/tcp"], needs=external) == []


def test_firewall_is_a_warning_if_the_pod_network_has_unknown_ports() -> None:
    flannel, cilium = (Needs.of({"cluster_network": name}, external_etcd=False) for name in ("flannel", "cilium"))
    machine: dict[str, Any] = {"services": ["chrony", "firewalld"]}
    assert check(**machine, needs=flannel) == []
    assert [one.problem.found for one in check(**machine, needs=cilium)] == ["active"]
    assert [one.problem.found for one in check(**machine, blocked=["8472/udp"], needs=flannel)] == ["8472/udp blocked"]


def test_firewall_of_a_load_balancer_blocks_the_endpoint() -> None:
    machine = {"services": ["ufw"], "blocked": ["443/tcp", "6443/tcp"]}
    (finding,) = machine_checks.check_load_balancer("lb1", machine, 443)
    assert finding.problem.found == "443/tcp blocked"
    assert machine_checks.check_load_balancer("lb1", machine, 8443) == []


@pytest.mark.parametrize(
    ("service", "commands"),
    [
        ("ufw", "ufw allow from 192.0.2.12"),
        ("firewalld", "firewall-cmd --permanent --add-protocol=vrrp && firewall-cmd --reload"),
    ],
)
def test_firewall_between_load_balancers_with_a_virtual_ip(service: str, commands: str) -> None:
    machine = {"services": [service], "blocked": ["VRRP"]}
    (finding,) = machine_checks.check_load_balancer("lb1", machine, 443, ["192.0.2.12"])
    assert finding.problem.found == "VRRP blocked"
    assert f"`{commands}`" in finding.problem.action
    assert machine_checks.check_load_balancer("lb1", machine, 443) == []


def test_loopback_name_servers_are_a_warning() -> None:
    own: dict[str, Any] = {"name_servers": ["127.0.0.1", "::1"]}
    assert warned(**own) == ["Resolver"]
    assert warned(**own, services=["chrony", "systemd-resolved"]) == []
    needs = Needs.of({"cluster_kubelet_configuration": {"resolvConf": "/etc/real"}}, external_etcd=False)
    assert warned(**own, needs=needs) == []
    assert warned(name_servers=["127.0.0.1", "192.0.2.53"]) == []


@pytest.mark.parametrize(
    ("network", "changes", "found"),
    [
        ("bridge", {}, ["2379/tcp, 10250/tcp, pod traffic blocked"]),
        ("bridge", {"control_plane": False}, ["10250/tcp, pod traffic blocked"]),
        ("bridge", {"is_only": True}, ["pod traffic blocked"]),
        ("bridge", {"address": "2001:db8::11"}, []),
        ("bridge", {"machine": {**FIT, "services": ["chrony", "ufw"], "blocked": []}}, []),
        # These networks add their own rules for pods.
        ("cilium", {"control_plane": False}, ["10250/tcp blocked"]),
        ("cilium", {"machine": {**FIT, "services": ["chrony", "ufw"], "blocked": []}}, []),
    ],
)
def test_firewall_of_an_existing_node(network: str, changes: dict[str, Any], found: list[str]) -> None:
    """A second run on a healthy cluster has no warnings."""
    node = dataclasses.replace(
        candidate(services=["chrony", "ufw"], blocked=["2379/tcp", "10250/tcp", "pod traffic"]), **changes
    )
    needs = Needs.of({"cluster_network": network}, external_etcd=False)
    assert [one.problem.found for one in machine_checks.check_node(node, Version(36, 2), needs)] == found


def test_existing_node_gets_only_warnings() -> None:
    found = candidate("x_y", cpus=1, listening=[6443], os="arch", default_route=False, services=["firewalld"])
    findings = machine_checks.check_node(found, Version(20, 0), Needs())
    assert [finding.problem.code for finding in findings] == ["NumCPU", "TimeSync"]
    assert machine_checks.sort_out(findings, set(), Needs())[0] == []


@pytest.mark.parametrize("key", ["machine_id", "product_uuid", "mac"])
def test_shared_identity_is_a_problem_of_both_hosts(key: str) -> None:
    machines = {
        name: {**FIT, "machine_id": name, "mac": name, "product_uuid": name, **({key: "same"} if name != "w1" else {})}
        for name in ("cp1", "cp2", "w1")
    }
    found = [finding.problem for finding in machine_checks.check_distinct(machines)]
    assert [(problem.host, problem.found) for problem in found] == [
        ("cp1", "same, also on cp2"),
        ("cp2", "same, also on cp1"),
    ]


def test_missing_identities_are_not_duplicates() -> None:
    nothing = {**FIT, "machine_id": None, "mac": None}
    assert machine_checks.check_distinct({"cp1": nothing, "cp2": nothing}) == []


@given(st.lists(st.floats(-30, 30), min_size=3, max_size=7), st.sampled_from([-600.0, 600.0, 86400.0]))
def test_only_the_wrong_clock_is_reported(offsets: list[float], off: float) -> None:
    machines = {f"h{index}": {**FIT, "time": 1e9 + offset} for index, offset in enumerate(offsets)}
    assert machine_checks.check_clocks(machines, 0.0) == []
    machines["late"] = {**FIT, "time": 1e9 + off}
    (finding,) = machine_checks.check_clocks(machines, 0.0)
    assert finding.problem.host == "late"
    assert ("ahead of" if off > 0 else "behind") in finding.problem.found


def test_clocks_can_differ_by_the_duration_of_the_check() -> None:
    machines = {"cp1": FIT, "cp2": FIT, "w300": {**FIT, "time": FIT["time"] + 200}}
    assert machine_checks.check_clocks(machines, 180.0) == []
    assert machine_checks.check_clocks(machines, 60.0) != []


def test_commands_for_firewalld_let_pods_with_ipv6_find_their_neighbours() -> None:
    machine = {"services": ["firewalld"], "blocked": [firewalls.POD_TRAFFIC], "interface": "eth0"}
    (problem,) = firewalls.check("w1", machine, [firewalls.POD_TRAFFIC], "nodes", "10.244.0.0/16,fd00:244::/56")
    assert "--add-interface=cni0" in problem.action


def test_python_that_cannot_get_cryptography_is_refused_only_where_keys_are_handled() -> None:
    assert refused(other_python="/usr/bin/python3.12") == ["MissingPackage"]
    assert refused(other_python="/usr/bin/python3.12", control_plane=False) == []
