# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's variables and groups, checked before any host is contacted."""

from __future__ import annotations

import difflib
import ipaddress
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import replace
from typing import Any

from ansible.constants import LOCALHOST

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address, is_dns_name, is_node_name
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, alike, some
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import check as config_check
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import users
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes

from . import (
    calico,
    etcd_settings,
    installation,
    kubeadm_input,
    local_proxy,
    machine_needs,
    misspelt_names,
    passed_through,
    pod_network,
    subnets,
    value_formats,
    virtual_ip,
)
from .variables import DEFAULTS, OPTIONS, as_role_reads, convert

_PROXY = re.compile(r"https?://([\w.-]+|\[[0-9a-fA-F:]+\])(:[0-9]+)?/?")

# Settings of container runtimes. They can differ by host.
RUNTIME_VARIABLES = (
    "cluster_container_runtime",
    "cluster_containerd_cri_settings",
    "cluster_containerd_settings",
    "cluster_cri_socket",
    "cluster_crio_settings",
    "cluster_registry_credentials",
    "cluster_registry_mirrors",
)


def check(
    variables: Mapping[str, Any],
    groups: Mapping[str, frozenset[str]],
    of_hosts: Mapping[str, Mapping[str, Any]] | None = None,
) -> list[Problem]:
    """Every problem of the inventory and its variables.

    Args:
        variables: values of ``cluster_*`` variables, by name.
        groups: inventory names by group: control_plane, workers, load_balancers, etcd.
        of_hosts: by inventory name, the configurations (``kubeadm_input.OF_HOSTS``) that a host has of its own.
    """
    wrong_version = check_version(variables["cluster_kubernetes_version"])
    of_kubeadm = kubeadm_input.check_all(variables, of_hosts or {})
    return [
        *wrong_version,
        *_endpoint(variables["cluster_control_plane_endpoint"]),
        *subnets.check(variables, nodes=len(groups["control_plane"] | groups["workers"])),
        *pod_network.check_choice(variables),
        *calico.check_choice(variables),
        *etcd_settings.check_topology(variables, groups),
        *external_etcd.check_input(variables),
        # A mistyped version must not lead to the advice to remove good settings.
        *(one for one in of_kubeadm if not (wrong_version and one.code == "UnsupportedSetting")),
        *_for_clients(variables, groups),
        *users.check(variables.get("cluster_users", []), versions.find(variables["cluster_kubernetes_version"])),
        *_groups(groups),
    ]


def _for_clients(variables: Mapping[str, Any], groups: Mapping[str, frozenset[str]]) -> list[Problem]:
    """Proxies, load balancers and the virtual IP. With proxies, the others serve the external endpoint."""
    node_ports = machine_needs.Needs.of(variables, external_etcd=False).node_ports
    problems = [*local_proxy.check(variables, groups, node_ports)]
    if not local_proxy.is_on(variables):
        return [*problems, *_balancers(variables, groups), *virtual_ip.check(variables, groups)]
    external, name = local_proxy.external(variables) or "", local_proxy.EXTERNAL
    if variables.get(name) and not _is_endpoint(external):
        action = "Correct it, as in k8s.example.com:6443."
        return [*problems, *(replace(one, subject=name, action=action) for one in _endpoint(external))]
    # A router can translate the external address to the virtual IP, so only the port has to match.
    served = {**variables, local_proxy.ENDPOINT: f"host:{external.rpartition(':')[2]}"}
    subject = name if variables.get(name) else "cluster_load_balancer_port"
    return problems + [
        replace(
            one,
            subject=one.subject.replace(local_proxy.ENDPOINT, subject),
            action=one.action.replace(local_proxy.ENDPOINT, subject),
        )
        for one in (*_balancers(served, groups), *virtual_ip.check(served, groups))
    ]


def check_role_name(name: str, value: Any, version: Any) -> list[Problem]:
    """The problems of a role's own name for a ``cluster_`` variable. It has the rules that need no other variable."""
    variable = OPTIONS[name].stands_for
    if isinstance(value, str) and "://" in value:
        value = value.replace("@", "%40")  # refused_by_role has found no login, so it is a part of the path
    try:
        value = convert(CLUSTER, variable, as_role_reads(name, value))
        problems = [*passed_through.check(variable, value), *_alone(variable, value, version)] if value else []
    except Refusal as refusal:
        problems = refusal.problems
    return [replace(one, subject=one.subject.replace(variable, name)) for one in problems]


def _alone(variable: str, value: Any, version: Any) -> list[Problem]:
    kubernetes = versions.find(version)
    kind = {**kubeadm_input.KINDS, "cluster_etcd_local": "LocalEtcd"}.get(variable)
    if kind:
        return config_check.check(kind, value, kubernetes, variable)
    if variable in RUNTIME_VARIABLES:
        return check_runtimes({CLUSTER: {variable: value}}, version)
    checks: dict[str, Callable[[], list[Problem]]] = {
        "cluster_checksums": lambda: installation.check_inventory(
            CLUSTER, installation.Installation(checksums=value), ""
        ),
        "cluster_control_plane_endpoint": lambda: _endpoint(value),
        "cluster_network_manifests": lambda: pod_network.check_choice(
            {variable: value, "cluster_network": "manifest", "cluster_kubernetes_version": "", "cluster_pod_subnet": ""}
        ),
        "cluster_patches": lambda: patches.check(variable, value, kubernetes),
        "cluster_pod_subnet": lambda: [
            one for one in subnets.check({**DEFAULTS, variable: value}, nodes=0) if one.code == "InvalidVariable"
        ],
        "cluster_users": lambda: users.check(value, kubernetes),
        "cluster_virtual_ip_password": lambda: virtual_ip.check_passwords([value]),
    }
    return checks.get(variable, list)()


def check_repositories(host: str, values: Mapping[str, Any]) -> Iterator[Problem]:
    """Without a key, the run appends the key's name to the URL of a repository."""
    name = "cluster_crio_repository"
    if values.get("cluster_container_runtime") == container_runtimes.CRIO and not values.get("cluster_crio_key"):
        url = values.get(name)
    else:
        name = "cluster_containerd_repository"
        is_used = values.get("cluster_container_runtime", "containerd") == container_runtimes.CONTAINERD
        url = values.get(name) if is_used and not values.get("cluster_containerd_key") else None
    if url and not url.endswith("/"):
        yield Problem(host, name, url, "a URL that ends with a slash", "Add the slash.", "InvalidVariable")


def check_runtimes(hosts: Mapping[str, Mapping[str, Any]], version: Any) -> list[Problem]:
    """Check the container runtimes.

    Args:
        hosts: by inventory name, the values of ``RUNTIME_VARIABLES``, None where one is not set.
        version: ``cluster_kubernetes_version``. If it is invalid, nothing is checked.
    """
    kubernetes = versions.find(version)
    checked = hosts.items() if kubernetes else ()
    return [problem for host, values in checked for problem in container_runtimes.check(host, values, kubernetes)]


def cri_sockets(hosts: Mapping[str, Mapping[str, Any]], version: Any) -> dict[str, str]:
    """The CRI socket of each host, if ``check_runtimes`` has found no problems."""
    kubernetes = versions.parse(str(version))
    return {
        host: container_runtimes.cri_socket(
            values.get("cluster_container_runtime") or container_runtimes.CONTAINERD,
            kubernetes,
            values.get("cluster_cri_socket"),
        )
        for host, values in hosts.items()
    }


def check_hosts(hosts: Mapping[str, Mapping[str, Any]]) -> list[Problem]:
    """Check the names and addresses of all hosts, also outside this run. Each host needs its own.

    Args:
        hosts: by inventory name of a node, the variables of that host that are asked for in ``OF_A_HOST``.
    """
    problems = []
    for host, variables in sorted(hosts.items()):
        name = variables.get("cluster_node_name")
        if name is not None and not is_node_name(str(name)):
            problems.append(
                Problem(
                    host=host,
                    subject="cluster_node_name",
                    found=repr(name),
                    expected="lower case letters, digits, hyphens and dots",
                    action="Use at most 63 characters, or remove it. The default is the host name in lower case.",
                    code="Hostname",
                )
            )
        problems += _connection(host, variables)
    return problems + [
        Problem(
            host=host,
            subject=subject,
            # Arguments of SSH, which follow a space, can contain a password.
            found=f"{str(value).split()[0]}, which {others} also has",
            expected="a different one for each host",
            action="Correct it, or keep only one of these names. It can be in several groups.",
            code="DuplicateHost",
        )
        for subject, values in (
            ("cluster_node_name", {host: _folded(of.get("cluster_node_name")) for host, of in hosts.items()}),
            (
                "cluster_node_address",
                {host: find_address(of.get("cluster_node_address")) for host, of in hosts.items()},
            ),
            ("connection", {host: _reached(host, of) for host, of in hosts.items()}),
        )
        for host, value, others in alike(values)
    ]


# With other values of these, SSH reaches another machine behind the same address.
_WAYS = ("ansible_port", "ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args")
OF_A_HOST = ("ansible_connection", "ansible_host", *_WAYS, "cluster_node_address", "cluster_node_name")
# Connection plugins that use SSH, without the names of their collections.
_SSH = ("ssh", "smart", "paramiko", "paramiko_ssh", "libssh")


def _uses_ssh(variables: Mapping[str, Any]) -> bool:
    return str(variables.get("ansible_connection") or "ssh").rpartition(".")[2] in _SSH


def _connection(host: str, variables: Mapping[str, Any]) -> Iterator[Problem]:
    """Values with which SSH reaches no host. Its own message does not name the variable."""
    address, port = variables.get("ansible_host"), variables.get("ansible_port")
    if not _uses_ssh(variables):
        return
    if address is not None and not re.fullmatch(r"\S+", str(address)):
        action = "Correct it. Or remove it, if the host has the name that the inventory uses."
        found = show(address) if address else "an empty text"
        yield Problem(host, "ansible_host", found, "a name or an address", action, "InvalidVariable")
    elif re.fullmatch(r"(\[.+\]|[^:]+):[0-9]*", str(address)):
        expected, action = "a name or an address without a port", "Set ansible_port instead."
        yield Problem(host, "ansible_host", show(address), expected, action, "InvalidVariable")
    if port is not None and not (re.fullmatch(r"[0-9]{1,5}", str(port)) and 0 < int(port) < 65536):
        found = show(port) if port != "" else "an empty text"
        action = "Correct it, or remove it for the default."
        yield Problem(host, "ansible_port", found, "a port, 1 to 65535", action, "InvalidVariable")


def _folded(value: Any) -> str | None:
    return None if value is None else str(value).lower()


def _reached(host: str, variables: Mapping[str, Any]) -> str | None:
    """The machine that SSH reaches, by address, port and arguments. None for other connections."""
    if not _uses_ssh(variables):
        return None
    place = str(variables.get("ansible_host") or host).rpartition("@")[2].strip().rstrip(".").lower()
    place = str(find_address(place) or place)
    ways = [str(variables[way]) for way in _WAYS if variables.get(way)]
    return " ".join([place, *(f"({way})" for way in ways if way != "22")])


def check_proxy(host: str, proxy: Mapping[str, Any]) -> list[Problem]:
    """All problems of the variable ``cluster_proxy`` of a host."""
    problems = []
    for name, value in proxy.items():
        subject, action = f"cluster_proxy.{name}", "Correct it."
        if name == "no_proxy":
            found, expected = "another type", "a list of hosts and subnets, or one text with commas"
            valid = value is None or isinstance(value, str)
            if isinstance(value, (list, tuple)):
                valid = all(isinstance(one, str) for one in value)
        elif name in ("http", "https"):
            found, expected = repr(value), "the proxy's address, such as http://proxy.example.com:3128"
            valid = value in (None, "") or _PROXY.fullmatch(str(value)) is not None
            if "@" in str(value):
                # Ansible shows the environment of its tasks with -vvv.
                found, expected = "an address with a password", "one without"
                action = "Allow these hosts to use the proxy without a password."
        else:
            subject, found, expected, valid = "cluster_proxy", f"the name {name}", "http, https and no_proxy", False
        if not valid:
            problems.append(Problem(host, subject, found, expected, action, "InvalidVariable"))
    return problems


def check_version(value: Any) -> list[Problem]:
    wanted = f"1.x.y, from 1.{versions.OLDEST_MINOR} to 1.{versions.NEWEST_MINOR}"
    if value is None:
        action = "Set it in the inventory, such as '1.36.2'."
        return [Problem(CLUSTER, "cluster_kubernetes_version", "nothing", wanted, action, "MissingVariable")]
    action = "Set a full version, such as '1.36.2', in quotes."
    try:
        version = versions.parse(str(value))
        minor = version.minor
        if minor in versions.MINORS and str(value) == str(version):
            return []
        if minor in versions.MINORS:
            action = f"Set it to '{version}'."
        if minor > versions.NEWEST_MINOR:
            action = "Choose a version of this range, or install a newer release of kubeadm.ha."
    except ValueError:
        pass
    return [Problem(CLUSTER, "cluster_kubernetes_version", repr(value), wanted, action, "InvalidVariable")]


def _endpoint(value: Any) -> list[Problem]:
    if _is_endpoint(str(value or "")):
        return []
    bare = re.sub(r"^\w+://|/$|\.(?=:[0-9]+$)", "", str(value).lower())
    with_port, (host, _colon, port) = f"{bare}:{constants.API_PORT}", bare.rpartition(":")
    example = ""
    if "://" in str(value) and (_is_endpoint(bare) or _is_endpoint(with_port)):
        default = 443 if str(value).lower().startswith("https") else constants.API_PORT
        example = f" without the scheme, as {bare if _is_endpoint(bare) else f'{bare}:{default}'}"
    elif _is_endpoint(bare):
        example = f", such as {bare}"
    elif value and _is_endpoint(with_port):
        example = f" with its port, such as {with_port}"
    elif _is_endpoint(f"[{host}]:{port}") and port in ("443", "6443", "8443"):
        example = f" in brackets, such as '[{host}]:{port}'"
    elif _is_endpoint(f"[{bare}]:1"):
        example = f" in brackets and with its port, such as '[{bare}]:{constants.API_PORT}'"
    return [
        Problem(
            host=CLUSTER,
            subject="cluster_control_plane_endpoint",
            found="nothing" if value is None else repr(value),
            expected="host:port, with a name in lower case or an address, IPv6 in brackets",
            action=f"Set the address of the load balancer{example}. You cannot change it later.",
            code="MissingVariable" if value is None else "InvalidVariable",
        )
    ]


def _is_endpoint(text: str) -> bool:
    try:
        host, _port = split_endpoint(text)
        if "%" in host:
            return False
        # Digits and dots alone are an address, or nothing.
        if text.startswith("[") or re.match(r"^[0-9.]+$", host):
            address = ipaddress.ip_address(host)
            return address.version == (6 if text.startswith("[") else 4) and not address.is_unspecified
        return is_dns_name(host)
    except ValueError:
        return False


def _balancers(variables: Mapping[str, Any], groups: Mapping[str, frozenset[str]]) -> list[Problem]:
    """A load balancer on a node, with a port that the node needs itself."""
    try:
        port = (
            variables.get("cluster_load_balancer_port")
            or split_endpoint(str(variables["cluster_control_plane_endpoint"]))[1]
        )
        port = int(port)
    except ValueError:
        return []  # reported for the endpoint
    problems = []
    name = "cluster_load_balancer_monitor_port"
    if groups["load_balancers"] and variables.get(name) == port:
        found, expected = f"{port}, the port of the load balancer", "an unused port"
        problems.append(Problem(CLUSTER, name, found, expected, "Choose another port.", "ConflictingVariables"))
    with_kubelet = groups["control_plane"] | groups["workers"] | groups["etcd"]
    for host in sorted(groups["load_balancers"] & with_kubelet):
        own = {*constants.KUBELET_PORTS}
        own.update(constants.CONTROL_PLANE_PORTS if host in groups["control_plane"] else ())
        own.update(() if host in groups["workers"] else constants.ETCD_PORTS)
        if port in own:
            problems.append(
                Problem(
                    host=host,
                    subject="load balancer's port",
                    found=f"{port}, which Kubernetes uses on this host",
                    expected="another port, because the host is also a node",
                    action="Choose a free port for cluster_control_plane_endpoint, such as 8443. If another load "
                    "balancer forwards to this one, set cluster_load_balancer_port.",
                    code="ConflictingVariables",
                )
            )
    return problems


def unused_groups(groups: Mapping[str, Collection[str]], used: Collection[str]) -> tuple[list[Problem], list[Problem]]:
    """Hosts that are in none of this collection's groups, by the group that has another name for one of these.

    Args:
        groups: inventory names by group, of all groups of the inventory.
        used: the names of this collection's groups.

    Returns:
        Errors if there are no workers, and a group such as ``worker`` or ``kube_node`` has hosts. Warnings for others,
        because the other groups can be empty on purpose, and ``nodes`` can have another purpose.
    """
    known = {host for group in used for host in groups.get(group, ())}
    others = {host for hosts in groups.values() for host in hosts} - known - {*LOCALHOST}
    errors: list[Problem] = []
    warnings: list[Problem] = []
    for group, hosts in groups.items():
        left_out = sorted(set(hosts) - known)
        near = misspelt_names.group(group) if left_out else None
        if near:
            others -= {*left_out}
            found, action = f"{some(left_out)}, which no playbook uses", f"Put them into the group {near}."
            problem = Problem(CLUSTER, f"group {group}", found, f"the group {near}", action, "UnusedGroup")
            is_meant = misspelt_names.misspelt_group(group) or re.fullmatch(r"kube[-_]nodes?", group)
            (errors if near == "workers" and not groups.get(near) and is_meant else warnings).append(problem)
    if others:
        found, expected = f"{some(sorted(others))}, which no playbook uses", "each host in a group of the cluster"
        action = "If they belong to the cluster, put them into control_plane, workers, load_balancers or etcd."
        warnings.append(Problem(CLUSTER, "hosts", found, expected, action, "UnusedGroup"))
    return errors, warnings


def no_control_plane(groups: Mapping[str, Collection[str]]) -> list[Problem]:
    """The problem of an inventory without a control plane, and the groups that have other names."""
    others = sorted(groups.keys() - {"all", "ungrouped"})
    action = f"Put hosts into this group. The inventory has {', '.join(others) or 'no groups'}."
    problems = [Problem(CLUSTER, "group control_plane", "no host", "at least one", action, "MissingHosts")]
    for group in others:
        near = misspelt_names.group(group)
        if near and near != group and groups[group] and not groups.get(near):
            found, action = some(sorted(groups[group])), f"Rename the group to {near}."
            problems.append(Problem(CLUSTER, f"group {group}", found, f"the group {near}", action, "UnusedGroup"))
    return problems


def check_dead(groups: Mapping[str, Collection[str]], used: Collection[str]) -> list[Problem]:
    """Hosts of the group ``cluster_dead`` that the cluster does not have, such as a misspelt one.

    Args:
        groups: inventory names by group, of all groups of the inventory.
        used: the names of the cluster's groups.
    """
    known = {host for group in used for host in groups.get(group, ())}
    problems = []
    for host in sorted({*groups.get("cluster_dead", ())} - known):
        near = difflib.get_close_matches(host, known, n=1)
        action = f"Did you mean {near[0]}?" if near else "Correct the name, or remove it from this group."
        problems.append(Problem(CLUSTER, "group cluster_dead", host, "hosts of the cluster", action, "UnusedGroup"))
    return problems


def _groups(groups: Mapping[str, frozenset[str]]) -> list[Problem]:
    problems = []
    if not groups["control_plane"]:
        problems.append(
            Problem(
                CLUSTER, "group control_plane", "no host", "at least one", "Add hosts to this group.", "MissingHosts"
            )
        )
    name, balancers = value_formats.SERVER_NAME, groups.get("load_balancers", ())
    for host in sorted(groups["control_plane"]) if balancers else ():
        if not name.accepts(host):
            problems.append(Problem(host, "inventory name", show(host), name.expected, name.action, "Hostname"))
    for host in sorted(balancers):
        if not host.isprintable():  # keepalived.conf has it in a comment
            problems.append(Problem(CLUSTER, "inventory name", show(host), "one line of text", name.action, "Hostname"))
    for host in sorted(groups["control_plane"] & groups["workers"]):
        problems.append(
            Problem(
                host=host,
                subject="groups",
                found="control_plane and workers",
                expected="one of them",
                action="Keep it in control_plane. To run workloads there, set cluster_control_plane_schedulable.",
                code="ConflictingGroups",
            )
        )
    return problems
