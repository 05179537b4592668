# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the pod subnet and the service subnet, also against the networks of hosts.

The limits are those of kubeadm (cmd/kubeadm/app/apis/kubeadm/validation and app/constants of 1.20 and 1.36).
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any, Union

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions

Network = Union[ipaddress.IPv4Network, ipaddress.IPv6Network]

# The API server has a bitmap of all service addresses, and the controller manager has one of all nodes' pod subnets.
SERVICE_SUBNET_BITS = 20
NODES_BITS = 16
LEAST_ADDRESSES = {constants.POD_SUBNET: 14, constants.SERVICE_SUBNET: 10}
NODE_MASKS = {4: 24, 6: 64}

# From this version on, dual-stack needs no feature gate (IPv6DualStack is beta, and enabled, in 1.21).
_DUAL_STACK_MINOR = 21

# Devices and routing protocols of pod networks and kube-proxy on a node. The routes of cluster_network bridge have 98.
_POD_DEVICES = (
    *("cni[0-9]*", "cbr[0-9]*", "flannel*", "tunl0", "kube-*", "nodelocaldns", "veth*"),
    *(pattern for network in descriptions.ALL for pattern in network.interfaces),
)
_POD_PROTOCOLS = ("98", "bird")


def parse(text: Any) -> tuple[Network, ...]:
    """Read networks that are separated by commas.

    Raises:
        ValueError: a part is not a network. The message names the part and the reason.
    """
    networks = []
    for part in str(text).split(","):
        if not part or part != part.strip():
            raise ValueError("it has a space, or a comma too many")
        if "/" not in part:
            raise ValueError(f"{part!r} has no prefix length")
        if not part.rpartition("/")[2].isdecimal():
            raise ValueError(f"{part!r} has no number after the slash")
        if "%" in part:
            raise ValueError(f"{part!r} has a zone")
        network = ipaddress.ip_network(part, strict=False)
        if ipaddress.ip_interface(part).ip != network.network_address:
            raise ValueError(f"{part!r} is an address in the network {network}")
        networks.append(network)
    return tuple(networks)


def check(variables: Mapping[str, Any], nodes: int) -> list[Problem]:
    """Every problem of the two subnets that the variables alone show.

    Args:
        variables: values of ``cluster_*`` variables, by name.
        nodes: the number of nodes in the inventory.
    """
    problems: list[Problem] = []
    parsed: dict[str, tuple[Network, ...]] = {}
    for name in (constants.POD_SUBNET, constants.SERVICE_SUBNET):
        try:
            parsed[name] = parse(variables[name])
        except ValueError as error:
            found, expected = repr(variables[name]), "a network such as 10.244.0.0/16, or two with a comma"
            problems.append(Problem(CLUSTER, name, found, expected, f"Correct it: {error}.", "InvalidVariable"))
    for name, networks in parsed.items():
        problems += _form(name, networks, variables)
        problems += _least(name, networks)
        problems += _special(name, networks)
    problems += [problem for network in parsed.get(constants.SERVICE_SUBNET, ()) for problem in _too_large(network)]
    if not problems:
        problems += _room_for_nodes(parsed[constants.POD_SUBNET], variables, nodes)
        problems += _families(parsed[constants.POD_SUBNET], parsed[constants.SERVICE_SUBNET])
    problems += _overlaps(parsed)
    problems += _endpoint(parsed, variables.get("cluster_control_plane_endpoint"))
    return problems


def _form(name: str, networks: Sequence[Network], variables: Mapping[str, Any]) -> list[Problem]:
    """Accept one network. With dual-stack, also accept one of each address family."""
    if len(networks) == 1:
        return []
    found = ", ".join(map(str, networks))
    if sorted(network.version for network in networks) != [4, 6]:
        expected = "one network, or one of IPv4 and one of IPv6"
        return [Problem(CLUSTER, name, found, expected, "Remove the others.", "InvalidVariable")]
    version = versions.find(variables["cluster_kubernetes_version"])
    if version is None:
        return []  # input.py refuses it
    if version.minor >= _DUAL_STACK_MINOR or find(variables, "cluster_configuration.featureGates.IPv6DualStack"):
        return []
    expected = f"one network, because dual-stack is disabled in Kubernetes 1.{version.minor}"
    action = "Remove one network, or set featureGates.IPv6DualStack to true in cluster_configuration."
    return [Problem(CLUSTER, name, found, expected, action, "ConflictingVariables")]


def _least(name: str, networks: Iterable[Network]) -> list[Problem]:
    least = LEAST_ADDRESSES[name]
    return [
        Problem(
            host=CLUSTER,
            subject=name,
            found=f"{network} with {network.num_addresses} addresses",
            expected=f"at least {least}",
            action="Choose a larger network.",
            code="SubnetSize",
        )
        for network in networks
        if network.num_addresses < least
    ]


def _special(name: str, networks: Iterable[Network]) -> list[Problem]:
    """Kubernetes reads an IPv4 address in the form of IPv6 as IPv4."""
    expected, action = (
        "a network of ordinary addresses",
        "Choose a private one, such as 10.244.0.0/16 or fd00:244::/56.",
    )
    return [
        Problem(CLUSTER, name, str(network), expected, action, "InvalidVariable")
        for network in networks
        if network.is_multicast
        or (isinstance(network, ipaddress.IPv6Network) and (network.is_link_local or network[0].ipv4_mapped))
    ]


def _too_large(network: Network) -> list[Problem]:
    shortest = network.max_prefixlen - SERVICE_SUBNET_BITS
    if network.prefixlen >= shortest:
        return []
    expected = f"a prefix length of at least /{shortest}, which is the limit of the API server"
    action = "Choose a smaller network."
    return [Problem(CLUSTER, constants.SERVICE_SUBNET, str(network), expected, action, "SubnetSize")]


def _room_for_nodes(pods: Sequence[Network], variables: Mapping[str, Any], nodes: int) -> list[Problem]:
    """The controller manager divides the pod subnet into one subnet for each node."""
    if not allocates_node_networks(variables):
        return []
    given = _controller_manager_arguments(variables)
    problems = []
    if len(pods) > 1 and given.get("node-cidr-mask-size"):
        subject, found = "node-cidr-mask-size in cluster_configuration", given["node-cidr-mask-size"]
        expected = "none, because the controller manager refuses it with dual stack"
        action = "Use node-cidr-mask-size-ipv4 and node-cidr-mask-size-ipv6."
        problems.append(Problem(CLUSTER, subject, found, expected, action, "ConflictingVariables"))
    for network in pods:
        flags = [f"node-cidr-mask-size-ipv{network.version}"] + (["node-cidr-mask-size"] if len(pods) == 1 else [])
        text = next((given[flag] for flag in flags if given.get(flag)), str(NODE_MASKS[network.version]))
        mask = int(text) if text.isdigit() else -1
        bits = mask - network.prefixlen
        if not 0 <= mask <= network.max_prefixlen:
            subject = f"{flags[0]} in cluster_configuration"
            expected = f"a prefix length of at most {network.max_prefixlen}"
            problems.append(Problem(CLUSTER, subject, text, expected, "Correct it.", "InvalidVariable"))
            continue
        change = f"set {flags[-1]} in the extraArgs of the controllerManager"
        if bits < 0:
            expected, action = f"at least a /{mask}", f"Choose a larger network, or {change}."
        elif bits > NODES_BITS:
            expected = f"at most a /{mask - NODES_BITS}, which is the limit of the controller manager"
            action = f"Choose a smaller network, or {change}."
        elif 2**bits < nodes:
            expected = f"room for {nodes} nodes, each with a /{mask}"
            action = (
                f"Choose /{mask - (nodes - 1).bit_length()} or larger, or {change}. If the pod network assigns "
                "addresses itself, set allocate-node-cidrs to false there."
            )
        else:
            continue
        problems.append(Problem(CLUSTER, constants.POD_SUBNET, str(network), expected, action, "SubnetSize"))
    return problems


def allocates_node_networks(variables: Mapping[str, Any]) -> bool:
    """Whether the controller manager assigns a part of the pod subnet to each node."""
    return _controller_manager_arguments(variables).get("allocate-node-cidrs", "true").lower() != "false"


def _controller_manager_arguments(variables: Mapping[str, Any]) -> dict[str, str]:
    return dict(arguments(find(variables, "cluster_configuration.controllerManager.extraArgs")))


def _families(pods: Sequence[Network], services: Sequence[Network]) -> list[Problem]:
    """A Service needs pods of its address family. The first family is also the API server's."""
    of_pods, of_services = [f"IPv{n.version}" for n in pods], [f"IPv{n.version}" for n in services]
    if of_services == of_pods[: len(of_services)]:
        return []
    return [
        Problem(
            host=CLUSTER,
            subject=constants.SERVICE_SUBNET,
            found=" and ".join(of_services),
            expected=f"{' and '.join(of_pods)}, in the order of {constants.POD_SUBNET}",
            action="Use the same address families in the same order for both.",
            code="ConflictingVariables",
        )
    ]


def _overlaps(parsed: Mapping[str, Sequence[Network]]) -> list[Problem]:
    networks = [(name, network) for name, found in parsed.items() for network in found]
    return [
        Problem(
            host=CLUSTER,
            subject=name,
            found=f"{network}, which overlaps {other} of {other_name}",
            expected="separate networks",
            action="Choose another network for one of them.",
            code="SubnetOverlap",
        )
        for index, (name, network) in enumerate(networks)
        for other_name, other in networks[index + 1 :]
        if overlap(network, other)
    ]


def _endpoint(parsed: Mapping[str, Sequence[Network]], endpoint: Any) -> list[Problem]:
    address = find_address(str(endpoint or "").rpartition(":")[0].strip("[]"))
    if address is None:
        return []  # a name, which hosts resolve later, or malformed, which input.py refuses
    return check_endpoint(
        endpoint, [str(address)], parsed.get(constants.POD_SUBNET, ()), parsed.get(constants.SERVICE_SUBNET, ())
    )


def check_endpoint(
    endpoint: str, addresses: Iterable[str], pods: Sequence[Network], services: Sequence[Network]
) -> list[Problem]:
    """Refuse an endpoint with an address of pods or Services: nodes would connect to these instead.

    Args:
        endpoint: ``host:port``.
        addresses: the IP addresses of its host.
        pods: the pod subnet.
        services: the service subnet.
    """
    return [
        Problem(
            host=CLUSTER,
            subject="cluster_control_plane_endpoint",
            found=f"{endpoint} with {address}, which is in {network} of {name}",
            expected="an address outside of both subnets",
            action="Choose another subnet, or another endpoint.",
            code="SubnetOverlap",
        )
        for address in sorted(set(addresses))
        for name, networks in ((constants.POD_SUBNET, pods), (constants.SERVICE_SUBNET, services))
        for network in networks
        if ipaddress.ip_address(address) in network
    ]


def check_host(
    host: str, found: Iterable[Mapping[str, str]], pods: Sequence[Network], services: Sequence[Network]
) -> tuple[list[Problem], list[Problem]]:
    """Networks of a host that overlap the pod subnet or the service subnet.

    A route to a larger network, such as 10.0.0.0/8, is only a warning: the cluster's routes are more specific and take
    precedence. But pods cannot reach the addresses that they hide.

    Args:
        host: its inventory name.
        found: its networks; see ``machine.networks``.
        pods: the pod subnet.
        services: the service subnet.

    Returns:
        Errors and warnings.
    """
    errors, warnings = [], []
    for entry in found:
        network = ipaddress.ip_network(entry["network"])
        if network.prefixlen == 0 or _is_of_this_cluster(entry, network, pods, services):
            continue
        for name, subnets in ((constants.POD_SUBNET, pods), (constants.SERVICE_SUBNET, services)):
            for subnet in subnets:
                if not overlap(network, subnet):
                    continue
                wide = entry["kind"] == "route" and network.prefixlen < subnet.prefixlen
                (warnings if wide else errors).append(
                    Problem(
                        host=host,
                        subject=f"{entry['kind']} {network}" + (f" on {entry['device']}" if entry["device"] else ""),
                        found=f"an overlap with {subnet} of {name}",
                        expected="separate networks",
                        action="Make sure that pods need no other machine in this range."
                        if wide
                        else f"Choose another {name}, or remove this {entry['kind']}.",
                        code="SubnetOverlap",
                    )
                )
    return errors, warnings


def check_family(host: str, address: str, services: Sequence[Network]) -> list[Problem]:
    """The API server starts only with an address of the family that its first service subnet has."""
    if not services or not address:
        return []
    expected = f"an IPv{services[0].version} address, as in the first network of {constants.SERVICE_SUBNET}"
    try:
        if ipaddress.ip_address(address).version == services[0].version:
            return []
    except ValueError:
        action = "Correct its cluster_node_address."
        return [Problem(host, "address", repr(address), expected, action, "InvalidVariable")]
    action = (
        f"Set its cluster_node_address, or put the other family first in {constants.SERVICE_SUBNET} and "
        f"{constants.POD_SUBNET}."
    )
    return [Problem(host, "address", address, expected, action, "AddressFamily")]


def check_fixed(wanted: Mapping[str, Sequence[Network]], found: Mapping[str, str]) -> list[Problem]:
    """Refuse other subnets than those of the running cluster.

    Args:
        wanted: by variable.
        found: by variable, from kubeadm's configuration in the cluster. Missing if it is not there.
    """
    return [
        Problem(
            host=CLUSTER,
            subject=name,
            found=",".join(map(str, networks)),
            expected=f"{found[name]}, as in the running cluster",
            action=f"Set {name} to {found[name]}. You cannot change it after the installation.",
            code="FixedSetting",
        )
        for name, networks in sorted(wanted.items())
        if networks and found.get(name) and not _same(found[name], networks)
    ]


def _same(text: str, networks: Sequence[Network]) -> bool:
    try:
        return parse(text) == tuple(networks)
    except ValueError:
        return False


def overlap(one: Network, other: Network) -> bool:
    """Whether two networks have a common address. They can be of different families."""
    return one.version == other.version and one.overlaps(other)


def _is_of_this_cluster(
    entry: Mapping[str, str], network: Network, pods: Sequence[Network], services: Sequence[Network]
) -> bool:
    """Whether the pod network or kube-proxy of this cluster created an address or route."""
    is_pod_device = any(fnmatchcase(entry["device"], pattern) for pattern in _POD_DEVICES)
    ours = is_pod_device or entry["protocol"] in _POD_PROTOCOLS
    inside = any(overlap(network, other) and network.prefixlen >= other.prefixlen for other in [*pods, *services])
    return ours and inside
