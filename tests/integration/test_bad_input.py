# SPDX-License-Identifier: GPL-3.0-or-later
"""Wrong inventories, and the messages for them. Each kind is here once; tests/unit has its other forms.

The plan checks most of them in this process. ansible-playbook runs only for errors that playbooks find themselves.
Errors that need a connection to hosts are in tests/e2e/test_refusals.py.
"""

from __future__ import annotations

import copy
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
import yaml
from support import Run, playbook

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, describe
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import input_problems
from inventories import load

INVENTORY: dict[str, Any] = {
    "all": {
        "vars": {
            "cluster_kubernetes_version": "1.20.2",
            "cluster_control_plane_endpoint": "192.0.2.10:6443",
        },
        "children": {
            "control_plane": {"hosts": {"cp1": {}, "cp2": {}, "cp3": {}}},
            "workers": {"hosts": {"w1": {}, "w2": {}}},
        },
    }
}


PLAN = "playbooks/plan.yml"


@dataclass(frozen=True)
class Case:
    """One wrong inventory, and the message for it.

    Attributes:
        name: what is wrong.
        says: parts of the message: subject, found, expected, what to do.
        variables: for all hosts, over those of ``INVENTORY``; None takes one away.
        hosts: variables of single hosts, by name.
        groups: hosts by group, over those of ``INVENTORY``; None takes one away.
        arguments: for ansible-playbook.
        book: the playbook.
    """

    name: str
    says: tuple[str, ...]
    variables: Mapping[str, Any] = field(default_factory=dict)
    hosts: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    groups: Mapping[str, list[str] | None] = field(default_factory=dict)
    arguments: tuple[str, ...] = ()
    book: str = PLAN

    def inventory(self) -> dict[str, Any]:
        made = copy.deepcopy(INVENTORY)
        variables, groups = made["all"]["vars"], made["all"]["children"]
        variables.update(self.variables)
        for name in [name for name, value in variables.items() if value is None]:
            del variables[name]
        for group, names in self.groups.items():
            groups.pop(group, None)
            if names is not None:
                groups[group] = {"hosts": {name: {} for name in names}}
        for group in groups.values():
            for name in group["hosts"]:
                group["hosts"][name] = dict(self.hosts.get(name, {}))
        return made


REMOVE_NODE = "playbooks/remove_node.yml"
RESET = "playbooks/reset.yml"
ENDPOINT = (
    "expected host:port, with a name in lower case or an address, IPv6 in brackets [",
    "Set the address of the load balancer",
)
VERSION = "expected 1.x.y, from 1.20 to 1.38 ["
NO_VERSION = "such as '1.36.2'"
NEWER_VERSION = "[InvalidVariable]. Choose a version of this range"
OWN = ("expected a different one for each host [DuplicateHost].",)


def endpoint(value: str | None) -> Case:
    return Case(
        f"endpoint {value}",
        (f"cluster: cluster_control_plane_endpoint: found {repr(value) if value else 'nothing'},", *ENDPOINT),
        {"cluster_control_plane_endpoint": value},
    )


def version(value: object, action: str = NO_VERSION) -> Case:
    shown = "nothing" if value is None else repr(value)
    return Case(
        f"version {value!r}",
        (f"cluster: cluster_kubernetes_version: found {shown},", VERSION, action),
        {"cluster_kubernetes_version": value},
    )


def subnet(name: str, value: str) -> Case:
    says = (f"cluster: {name}: found {value!r}, expected a network such as", "[InvalidVariable]. Correct it:")
    return Case(f"{name} {value}", says, {name: value})


CASES = [
    Case(
        "none of the groups",
        (
            "cluster: group control_plane: found no host, expected at least one [MissingHosts]. Put hosts into",
            "The inventory has masters, nodes.",
        ),
        groups={"control_plane": None, "workers": None, "masters": ["cp1"], "nodes": ["w1"]},
    ),
    Case(
        "a host in two groups",
        ("w1: groups: found control_plane and workers, expected one of them [ConflictingGroups].",),
        groups={"control_plane": ["cp1", "cp2", "w1"], "workers": ["w1"]},
    ),
    *(endpoint(value) for value in (None, "k8s.example.com", "2001:db8::10:6443", "192.0.2.300:6443")),
    *(version(value) for value in (None, "1.20", 1.2)),
    version("1.99.0", NEWER_VERSION),
    subnet("cluster_pod_subnet", "10.244.0.1/16"),
    subnet("cluster_service_subnet", "10.96.0.0-10.96.255.255"),
    Case(
        "pods and services overlap",
        (
            "cluster: cluster_pod_subnet: found 10.96.0.0/16, which overlaps 10.96.0.0/12 of cluster_service_subnet,",
            "[SubnetOverlap].",
        ),
        {"cluster_pod_subnet": "10.96.0.0/16"},
    ),
    Case(
        "a misspelled variable",
        (
            "cluster: variable cluster_pod_subnets: found an unknown name,",
            "expected a variable from docs/variables.md [UnknownVariable]. Did you mean cluster_pod_subnet?",
        ),
        {"cluster_pod_subnets": "10.1.0.0/16"},
    ),
    Case(
        "a misspelled variable of one host",
        ("w2: variable cluster_nod_name: found an unknown name,", "Did you mean cluster_node_name?"),
        hosts={"w2": {"cluster_nod_name": "w2"}},
    ),
    Case(
        "an unknown variable",
        (
            "cluster: variable cluster_zzz: found an unknown name,",
            "If it is your own variable, name it without cluster_.",
        ),
        {"cluster_zzz": True},
    ),
    Case(
        "a misspelled choice",
        (
            "cluster: cluster_network: found 'birdge', expected one of bridge, calico, cilium, flannel, "
            "manifest, none [InvalidVariable].",
            "Did you mean bridge?",
        ),
        {"cluster_network": "birdge"},
    ),
    Case(
        "external etcd in kubeadm's configuration",
        (
            "cluster: cluster_configuration.etcd.external: found a value, expected none [",
            "Set cluster_etcd_topology to external.",
        ),
        {"cluster_configuration": {"etcd": {"external": {"endpoints": ["https://192.0.2.41:2379"]}}}},
    ),
    Case(
        "external etcd without hosts and endpoints",
        (
            "cluster: cluster_etcd_topology: found external without etcd,",
            "[MissingVariable]",
        ),
        {"cluster_etcd_topology": "external"},
    ),
    Case(
        "etcd hosts with stacked etcd",
        (
            "cluster: cluster_etcd_topology: found stacked and hosts in the group etcd (etcd1, etcd2),",
            "[ConflictingVariables]",
        ),
        groups={"etcd": ["etcd1", "etcd2"]},
    ),
    Case(
        "etcd hosts, and an existing external etcd",
        (
            "cluster: cluster_etcd_endpoints: found a list and hosts in the group etcd (etcd1),",
            "[ConflictingVariables]",
        ),
        {"cluster_etcd_topology": "external", "cluster_etcd_endpoints": ["https://192.0.2.41:2379"]},
        groups={"etcd": ["etcd1"]},
    ),
    Case(
        "etcd hosts that are nodes",
        (
            "cp1: groups: found etcd and control_plane,",
            "w2: groups: found etcd and workers,",
            "[ConflictingGroups]",
        ),
        {"cluster_etcd_topology": "external"},
        groups={"etcd": ["cp1", "w2", "etcd1"]},
    ),
    Case(
        "a local etcd beside external etcd",
        (
            "cluster: cluster_configuration.etcd.local: found a value,",
            "[ConflictingVariables]",
        ),
        {"cluster_etcd_topology": "external", "cluster_configuration": {"etcd": {"local": {"dataDir": "/srv/etcd"}}}},
        groups={"etcd": ["etcd1"]},
    ),
    Case(
        "settings of etcd hosts",
        (
            "etcd1: cluster_etcd_election_milliseconds: found 400, expected at least 500,",
            "etcd2: cluster_etcd_client_port: found 10250, the port of the kubelet,",
            "etcd3: cluster_etcd_data_dir: found 'etcd', expected an absolute path",
            "etcd3: cluster_etcd_extra_args.name: found a value, expected no value [ConflictingVariables].",
            "cluster: cluster_etcd_election_milliseconds: found 400 on etcd1, etcd's default on etcd2,",
        ),
        {"cluster_etcd_topology": "external"},
        hosts={
            "etcd1": {"cluster_etcd_election_milliseconds": 400},
            "etcd2": {"cluster_etcd_client_port": 10250},
            "etcd3": {"cluster_etcd_data_dir": "etcd", "cluster_etcd_extra_args": {"name": "a"}},
        },
        groups={"etcd": ["etcd1", "etcd2", "etcd3"]},
    ),
    Case(
        "an external etcd with invalid addresses and files",
        (
            "cluster: cluster_etcd_endpoints: found 'http://192.0.2.41:2379', expected https://host:port",
            "cluster: cluster_etcd_endpoints: found 'https://192.0.2.42', expected https://host:port",
            "cluster: cluster_etcd_endpoints: found https://192.0.2.43:2379 twice,",
            "cluster: cluster_etcd_ca_file: found 'ca.crt', expected an absolute path [InvalidVariable].",
            "cluster: cluster_configuration.apiServer.extraArgs.etcd-servers: found a value, expected no value",
        ),
        {
            "cluster_etcd_topology": "external",
            "cluster_etcd_endpoints": [
                *("http://192.0.2.41:2379", "https://192.0.2.42"),
                *("https://192.0.2.43:2379", "https://192.0.2.43:2379"),
            ],
            "cluster_etcd_ca_file": "ca.crt",
            "cluster_configuration": {"apiServer": {"extraArgs": {"etcd-servers": "https://192.0.2.41:2379"}}},
        },
    ),
    Case(
        "files of an external etcd with stacked etcd",
        (
            "cluster: cluster_etcd_key_file: found /etc/etcd-client/client.key,",
            "[UnusedVariable]",
        ),
        {"cluster_etcd_key_file": "/etc/etcd-client/client.key"},
    ),
    Case(
        "a load balancer at the API server's port",
        (
            "cp1: load balancer's port: found 6443, which Kubernetes uses on this host, expected another port",
            "Choose a free port for cluster_control_plane_endpoint, such as 8443.",
        ),
        groups={"load_balancers": ["cp1", "lb1"]},
    ),
    Case(
        "a label that is a number",
        ("w1: cluster_node_labels: found example.com/rack: 7, expected text [InvalidVariable]. Put it in quotes.",),
        hosts={"w1": {"cluster_node_labels": {"example.com/rack": 7}}},
    ),
    Case(
        "a taint of the controllers",
        ("w1: cluster_node_taints: found", "expected no taint that Kubernetes' controllers set [InvalidVariable]."),
        hosts={"w1": {"cluster_node_taints": [{"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}]}},
    ),
    Case(
        "a text instead of a boolean",
        ("cp1: cluster_control_plane_schedulable: found 'maybe', expected true or false [InvalidVariable].",),
        hosts={"cp1": {"cluster_control_plane_schedulable": "maybe"}},
    ),
    Case(
        "a user in a group of Kubernetes' own",
        (
            "cluster: cluster_users, jane: found group system:masters, expected no group of Kubernetes,",
            "[InvalidVariable]",
        ),
        {"cluster_users": [{"name": "jane", "groups": ["system:masters"]}]},
    ),
    Case(
        "a text instead of a mapping",
        ("cluster: cluster_configuration: found text, expected a mapping [InvalidVariable].",),
        {"cluster_configuration": "apiServer"},
    ),
    Case(
        "a text instead of a list, of one host",
        ("w1: cluster_kubeadm_ignore_preflight_errors: found text, expected a list [InvalidVariable].",),
        hosts={"w1": {"cluster_kubeadm_ignore_preflight_errors": "Swap"}},
    ),
    Case(
        "an unknown installation method, for one host",
        ("w1: cluster_install_method: found 'package',", "[InvalidVariable]. Did you mean packages?"),
        hosts={"w1": {"cluster_install_method": "package"}},
    ),
    Case(
        "packages of a version without packages",
        ("w1: cluster_install_method: found packages, with Kubernetes 1.20.2,", "[ConflictingVariables]."),
        hosts={"w1": {"cluster_install_method": "packages"}},
    ),
    Case(
        "a package repository without a slash, and a folder for CNI plugins that packages do not use",
        (
            "cluster: cluster_package_repository: found https://mirror.example.com/deb,",
            "cluster: cluster_cni_bin_dir: found /usr/lib/cni, expected /opt/cni/bin,",
        ),
        {
            "cluster_install_method": "packages",
            "cluster_package_repository": "https://mirror.example.com/deb",
            "cluster_cni_bin_dir": "/usr/lib/cni",
        },
    ),
    Case(
        "malformed checksums",
        (
            "w2: name in cluster_checksums: found 'kubelett', expected one of kubeadm, kubelet,",
            "[InvalidVariable]. Did you mean kubelet?",
            "w2: cluster_checksums.kubeadm: found 'sha256:0',",
        ),
        hosts={"w2": {"cluster_checksums": {"kubelett": "0" * 64, "kubeadm": "sha256:0"}}},
    ),
    Case(
        "a name that no node can have",
        ("w1: cluster_node_name: found 'Worker_1', expected lower case letters, digits, hyphens and dots [Hostname].",),
        hosts={"w1": {"cluster_node_name": "Worker_1"}},
    ),
    Case(
        "an invalid address",
        (
            "cp1: cluster_node_address: found '192.0.2.11/24', expected an IP address of the host,",
            "without port and prefix [InvalidVariable]. Correct it",
        ),
        hosts={"cp1": {"cluster_node_address": "192.0.2.11/24"}},
    ),
    Case(
        "one node name twice",
        (
            "cp1: cluster_node_name: found node, which w1 also has,",
            "w1: cluster_node_name: found node, which cp1 also has,",
            *OWN,
        ),
        hosts={"cp1": {"cluster_node_name": "node"}, "w1": {"cluster_node_name": "node"}},
    ),
    Case(
        "one node name in two cases",
        (
            "w1: cluster_node_name: found worker, which w2 also has,",
            "w2: cluster_node_name: found 'Worker', expected lower",
            *OWN,
        ),
        hosts={"w1": {"cluster_node_name": "worker"}, "w2": {"cluster_node_name": "Worker"}},
    ),
    Case(
        "one address twice, in two spellings",
        ("cp1: cluster_node_address: found 2001:db8::11, which cp2 also has,", *OWN),
        hosts={
            "cp1": {"cluster_node_address": "2001:db8::11"},
            "cp2": {"cluster_node_address": "2001:0db8:0:0::11"},
        },
    ),
    Case(
        "one machine under two names",
        (
            "w1: connection: found 192.0.2.31, which w2 also has,",
            "w2: connection: found 192.0.2.31, which w1 also has,",
            *OWN,
        ),
        hosts={"w1": {"ansible_host": "192.0.2.31"}, "w2": {"ansible_host": "192.0.2.31"}},
    ),
    Case(
        "one name in two cases",
        ("W1: connection: found w1, which w1 also has,", *OWN),
        groups={"workers": ["w1", "W1"]},
    ),
    Case(
        "a host outside the run with the name of one in it",
        ("w1: cluster_node_name: found node, which w2 also has,", *OWN),
        hosts={"w1": {"cluster_node_name": "node"}, "w2": {"cluster_node_name": "node"}},
        arguments=("--limit", "w1"),
    ),
    Case(
        "Docker without dockershim, and mirrors that it cannot use",
        (
            "cp1: cluster_container_runtime: found docker, expected containerd or crio for Kubernetes 1.24.0",
            "cp1: cluster_registry_mirrors: found mirrors of quay.io, expected mirrors of docker.io for Docker",
            "w1: cluster_container_runtime: found 'containrd', expected one of containerd, crio, docker [",
        ),
        {"cluster_kubernetes_version": "1.24.0", "cluster_registry_mirrors": {"quay.io": ["https://m.example.com"]}},
        hosts={"cp1": {"cluster_container_runtime": "docker"}, "w1": {"cluster_container_runtime": "containrd"}},
    ),
    Case(
        "a virtual IP with a port",
        ("cluster: cluster_virtual_ip: found '192.0.2.10:6443', expected an address such as",),
        {"cluster_virtual_ip": "192.0.2.10:6443"},
        groups={"load_balancers": ["lb1", "lb2"]},
    ),
    Case(
        "a virtual IP that is not the endpoint, with an invalid router ID and password",
        (
            "cluster: cluster_control_plane_endpoint: found 192.0.2.10, expected 192.0.2.9, as in cluster_virtual_ip,",
            "cluster: cluster_virtual_router_id: found 300, expected a number from 1 to 255 [InvalidVariable].",
            "cluster: cluster_virtual_ip_password: found 9 characters,",
        ),
        {
            "cluster_virtual_ip": "192.0.2.9",
            "cluster_virtual_router_id": 300,
            "cluster_virtual_ip_password": "lengthy-1",
        },
        groups={"load_balancers": ["lb1", "lb2"]},
    ),
    Case(
        "a virtual IP that is the address of a host, and no load balancers",
        (
            "w1: cluster_virtual_ip 192.0.2.10: found in use by w1, as its ansible_host,",
            "cluster: group load_balancers: found no host,",
        ),
        {"cluster_virtual_ip": "192.0.2.10"},
        hosts={"w1": {"ansible_host": "192.0.2.10"}},
    ),
    Case(
        "kube-vip with a load balancer and another port",
        (
            "cluster: cluster_control_plane_endpoint: found port 8443, expected port 6443",
            "cluster: group load_balancers: found lb1, expected no host,",
        ),
        {
            "cluster_control_plane_endpoint": "192.0.2.10:8443",
            "cluster_virtual_ip": "192.0.2.10/24",
            "cluster_virtual_ip_provider": "kube-vip",
        },
        groups={"load_balancers": ["lb1"]},
    ),
    Case(
        "an unknown provider of the virtual IP",
        (
            "cluster: cluster_virtual_ip_provider: found 'keepalivd', expected one of keepalived, kube-vip",
            "Did you mean keepalived?",
        ),
        {"cluster_virtual_ip": "192.0.2.10", "cluster_virtual_ip_provider": "keepalivd"},
        groups={"load_balancers": ["lb1", "lb2"]},
    ),
    Case(
        "a router ID without a virtual IP",
        ("cluster: cluster_virtual_router_id: found 10, expected nothing without", "[UnusedVariable]."),
        {"cluster_virtual_router_id": 10},
    ),
    Case(
        "all at once",
        (
            "cluster: cluster_kubernetes_version: found '1.20',",
            "cluster: cluster_control_plane_endpoint: found 'k8s',",
            "cluster: cluster_service_subnet: found 'services',",
            "cluster: variable cluster_zzz: found an unknown name,",
            "w1: cluster_node_name: found 'W 1',",
            "w2: groups: found control_plane and workers,",
        ),
        {
            "cluster_kubernetes_version": "1.20",
            "cluster_control_plane_endpoint": "k8s",
            "cluster_service_subnet": "services",
            "cluster_zzz": 1,
        },
        hosts={"w1": {"cluster_node_name": "W 1"}},
        groups={"control_plane": ["cp1", "cp2", "w2"]},
    ),
    Case(
        "reboots with wrong times and batches",
        (
            "reboot_batch: found '0', expected a number from 1 on, or a percentage such as 20% [InvalidVariable].",
            "reboot_drain_timeout_seconds: found '-5', expected a whole number of seconds, at least 1",
            "reboot_timeout_seconds: found '0', expected a whole number of seconds, at least 1 [InvalidVariable].",
        ),
        arguments=("-e", "reboot_batch=0 reboot_drain_timeout_seconds=-5 reboot_timeout_seconds=0"),
        book="playbooks/reboot.yml",
    ),
    Case(
        "a removal without a name",
        (
            "cluster: remove_node_name: found nothing, expected a host of the inventory, or a node [MissingVariable].",
            "cluster: remove_node_drain_timeout_seconds: found 0, expected at least 1 [InvalidVariable].",
        ),
        arguments=("-e", "remove_node_drain_timeout_seconds=0"),
        book=REMOVE_NODE,
    ),
    Case(
        "a snapshot without a control plane",
        ("cluster: --limit: found no host of control_plane, expected at least one [MissingHosts].",),
        arguments=("--limit", "w1"),
        book="playbooks/snapshot.yml",
    ),
    Case(
        "a pool with the address of a host in place of a subnet",
        ("cluster_pools.batch.addresses: found", "[InvalidVariable]"),
        arguments=("-e", '{"cluster_pools": {"batch": {"addresses": ["10.0.4.7/24"]}}}'),
        book="playbooks/pools.yml",
    ),
    Case(
        "self-hosting with a unit in its timeout",
        ("cluster: self_hosting_timeout_seconds: found 5m, expected whole seconds, such as 300 [InvalidVariable].",),
        arguments=("-e", "self_hosting_timeout_seconds=5m"),
        book="playbooks/self_hosting.yml",
    ),
    Case(
        "a move of etcd with a dead control plane",
        ("cluster: group cluster_dead: found cp3, expected no control plane [HostLeftOut].",),
        groups={"cluster_dead": ["cp3"]},
        book="playbooks/take_over_etcd.yml",
    ),
    Case(
        "a move of etcd on hosts that do not answer",
        tuple(f"cp{number}: connection: found no answer, expected one [Unreachable]." for number in (1, 2, 3)),
        {"ansible_host": "127.0.0.1", "ansible_port": 9},
        book="playbooks/take_over_etcd.yml",
    ),
    Case(
        "a limit without hosts of the cluster",
        ("cluster: --limit: found no host of the cluster, expected at least one [MissingHosts].",),
        groups={"control_plane": ["cp1"], "others": ["bastion"]},
        arguments=("--limit", "bastion"),
        book="site.yml",
    ),
    Case(
        "tags, which would run nothing without a message",
        ("cluster: --tags: found etcd, expected no tags [TasksLeftOut].",),
        arguments=("--tags", "etcd"),
        book="site.yml",
    ),
    Case(
        "a removal with a limit",
        ("cluster: --limit: found w1, expected no limit [HostLeftOut].",),
        arguments=("-e", "remove_node_name=w1", "--limit", "w1"),
        book=REMOVE_NODE,
    ),
    Case(
        "a reset that would leave etcd's data",
        ("cluster: cluster_etcd_data_dir: found a template with the undefined name folder,", "[UndefinedName]."),
        {"cluster_etcd_data_dir": "{{ folder }}"},
        book=RESET,
    ),
    Case(
        "a reset with a user that is not defined",
        ("cluster: ansible_user: found a template with the undefined name admin,", "[UndefinedName]."),
        {"ansible_user": "{{ admin }}"},
        book=RESET,
    ),
    Case(
        "an unanswered question of a survey, a password that is not defined, and a dead host that does not exist",
        (
            "cluster: cluster_pod_subnet: found an empty extra variable, expected '10.50.0.0/16', as in the inventory",
            "cluster: ansible_become_password: found a template with the undefined name vault_password,",
            "cluster: group cluster_dead: found cp33, expected hosts of the cluster [UnusedGroup]. Did you mean cp3?",
        ),
        {"cluster_pod_subnet": "10.50.0.0/16", "ansible_become_password": "{{ vault_password }}"},
        groups={"cluster_dead": ["cp33"]},
        arguments=("-e", "cluster_pod_subnet="),
        book="site.yml",
    ),
    Case(
        "a reset of hosts that do not answer",
        ("cp1: connection: found no answer, expected an answer from every host of this run [Unreachable].",),
        {"ansible_host": "nohost.invalid", "ansible_port": "{{ groups.all.index(inventory_hostname) + 1 }}"},
        book=RESET,
    ),
]


def write(case: Case, folder: Path) -> Path:
    """The case's inventory as a file."""
    path = folder / "hosts.yml"
    path.write_text(yaml.safe_dump(case.inventory()))
    return path


def needs_playbook(case: Case) -> bool:
    """Whether a playbook refuses it, and not the plan's check of the inventory."""
    return case.book != PLAN or not case.inventory()["all"]["children"].get("control_plane", {}).get("hosts")


def run_playbook(inventory: Path, *arguments: str, book: str = PLAN) -> Run:
    return playbook(*arguments, inventory=inventory, book=book, log=inventory.with_name("run.log"), searched=False)


@pytest.mark.parametrize("case", [case for case in CASES if not needs_playbook(case)], ids=lambda case: case.name)
def test_plan_refuses(case: Case, tmp_path: Path) -> None:
    limit = [argument for argument in case.arguments if argument != "--limit"]
    output = describe(input_problems(load(write(case, tmp_path), *limit)))
    for text in case.says:
        assert text in output


@pytest.mark.parametrize(
    "case", [case for case in CASES if needs_playbook(case) or case.name == "all at once"], ids=lambda case: case.name
)
def test_playbook_refuses_before_it_contacts_any_host(case: Case, tmp_path: Path) -> None:
    run = run_playbook(write(case, tmp_path), *case.arguments, book=case.book)
    # The screen breaks lines, and doubles quotes.
    output = " ".join(run.output.replace("''", "'").split())
    assert run.code != 0, run.output
    for text in case.says:
        assert text in output, run.output
    assert run.changes == set()
    contacted = any(line["outcome"] == "unreachable" for line in run.tasks)  # none of these hosts answers
    assert contacted == ("[Unreachable]" in "".join(case.says))


UNDEFINED = """
all:
  vars:
    cluster_kubernetes_version: 1.34.2
    cluster_control_plane_endpoint: 192.0.2.10:6443
    site: {pods: 10.50.0.0/16, services: 10.60.0.0/16}
    cluster_pod_subnet: "{{ site.pod_cidr }}"
    cluster_service_subnet: "{{ site.services }}"
    cluster_etcd_topology: "{{ topology }}"
  children:
    control_plane: {hosts: {cp1: {}, cp2: {}}}
    workers: {hosts: {w1: {cluster_node_address: "{{ ansible_default_ipv4.address }}"}}}
"""


def test_default_hides_no_undefined_name(tmp_path: Path) -> None:
    inventory = tmp_path / "hosts.yml"
    inventory.write_text(UNDEFINED)
    problems = {problem.subject: problem for problem in input_problems(load(inventory))}
    assert {subject: (problem.host, problem.code) for subject, problem in problems.items()} == {
        "cluster_pod_subnet": (CLUSTER, "UndefinedName"),
        "cluster_etcd_topology": (CLUSTER, "UndefinedName"),
        "cluster_node_address": ("w1", "UndefinedName"),
    }
    assert "the playbooks do not gather facts" in problems["cluster_node_address"].action


# In INI inventories, true and false are text. So is each value of -e name=value.
INI = """
[control_plane]
cp1 ansible_connection=local
[all:vars]
cluster_kubernetes_version=1.34.2
cluster_control_plane_endpoint=127.0.0.1:9
cluster_control_plane_schedulable=true
preflight_packages=[]
cluster_hosts_entries=false
cluster_virtual_ip=
cluster_iptables=
"""


def test_text_is_accepted_for_booleans_and_numbers(tmp_path: Path) -> None:
    inventory = tmp_path / "hosts.ini"
    inventory.write_text(INI)
    run = run_playbook(inventory, "-e", "cluster_package_downgrade=no cluster_load_balancer_port=8443")
    assert "cp1" in run.contacted  # the variables were accepted before
    assert "InvalidVariable" not in run.output
    assert run.changes == set()


def test_one_case_a_name() -> None:
    assert len({case.name for case in CASES}) == len(CASES)


def test_inventory_without_the_errors_of_the_cases_is_accepted(tmp_path: Path) -> None:
    assert input_problems(load(write(Case("", ()), tmp_path))) == []
