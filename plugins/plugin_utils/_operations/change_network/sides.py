# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The two networks of a change, and the part of the pod subnet that each one gets. Pure."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable
from dataclasses import replace
from itertools import islice

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, refuse, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import (
    CODE,
    FORMER,
    NEXT,
    NetworkChange,
    Side,
    without,
)

from ..._input import network_moves, pod_network, subnets
from ..._input.pod_network import CALICO, CILIUM, FLANNEL
from ..._state.observation import Observation
from ..._subjects.network import rollout
from .request import ClusterNetwork, Request

_DEFAULT_NODE_PREFIX = 24
_CALICO_BLOCK_PREFIX = 26
_POOLS = "ipam.operator.clusterPoolIPv4PodCIDRList"


def decide(request: Request, cluster: Observation, shown: ClusterNetwork) -> tuple[NetworkChange, str] | None:
    """Return the change and the side that the inventory asks for, or None if the cluster has that network.

    Raises:
        Refusal: there is no way from the cluster's network to that of the inventory.
    """
    wanted = request.state.wanted
    if shown.record:
        return _continued(request, NetworkChange.of(shown.record))
    former = _running(cluster, shown)
    has_network = former.name == wanted.network and wanted.needs.calico_mode in ("", former.mode)
    if has_network or not network_moves.is_enlarged(cluster.subnets.get(constants.POD_SUBNET), wanted.pods):
        refuse(subnets.check_fixed({constants.POD_SUBNET: wanted.pods}, cluster.subnets))
    if has_network:
        return None
    refuse(list(_unsupported(request, former, cluster, shown)))
    return _new(request, former, cluster, shown), NEXT


def _running_subnet(request: Request, cluster: Observation) -> str:
    return cluster.subnets.get(constants.POD_SUBNET) or str(request.state.wanted.pods[0])


def _running(cluster: Observation, shown: ClusterNetwork) -> Side:
    name = cluster.network.get("network")
    if not name:
        found, action = "none that site.yml has installed", "Set cluster_network to the running one, and run site.yml."
        raise Refusal([Problem(CLUSTER, "pod network", found, "one", action, CODE)])
    mode = " and ".join(cluster.network.get("pool_modes", ()))
    return Side(name, mode, list(cluster.network["objects"]), shown.enforcer_release, _ports(name, mode))


def _ports(name: str, mode: str) -> list[str]:
    network = descriptions.BY_NAME.get(name)
    return list(descriptions.CALICO_PORTS.get(mode) or (network.ports if network else ()))


def _continued(request: Request, change: NetworkChange) -> tuple[NetworkChange, str]:
    wanted = request.state.wanted
    target = network_moves.side_for(change, wanted.network, wanted.needs.calico_mode)
    if not target or target == change.leaving:
        raise Refusal([network_moves.other_target(change, wanted.network, wanted.needs.calico_mode)])
    if ",".join(map(str, wanted.pods)) != change.subnet_of(target):
        found, expected = (
            ",".join(map(str, wanted.pods)),
            f"{change.subnet_of(target)}, for {change.side(target).title}",
        )
        raise Refusal([Problem(CLUSTER, constants.POD_SUBNET, found, expected, "Correct it.", "FixedSetting")])
    if target == FORMER or change.changes_mode:
        return change, target
    refuse(list(_unsupported_target(request)))
    # A corrected manifest can have other objects. The way back has to delete those of both.
    objects = sorted({*change.next.objects, *_objects_of_manifests(request)})
    return replace(change, next=replace(change.next, objects=objects)), target


def _objects_of_manifests(request: Request) -> list[str]:
    return [] if request.network.release else sorted(map(pod_network.name, request.network.objects))


def _unsupported(request: Request, former: Side, cluster: Observation, shown: ClusterNetwork) -> Iterable[Problem]:
    wanted = request.state.wanted
    if not network_moves.is_possible(former.name, wanted.network, former.mode, wanted.needs.calico_mode):
        found = f"a change from {former.title} to {Side(wanted.network, wanted.needs.calico_mode).title}"
        yield Problem(CLUSTER, "cluster_network", found, network_moves.POSSIBLE, "Correct the inventory.", CODE)
        return
    if former.name != pod_network.BRIDGE and not former.objects:
        action = "Only a network from manifests can be replaced. Take the change back."
        yield Problem(CLUSTER, "pod network", f"{former.title} from a chart", "one from manifests", action, CODE)
    if [subnet.version for subnet in wanted.pods] != [4]:
        found, action = ",".join(map(str, wanted.pods)), "A cluster with IPv6 keeps its network. Take the change back."
        yield Problem(CLUSTER, constants.POD_SUBNET, found, "only IPv4", action, CODE)
    if shown.felix_features:
        found, action = f"{some(shown.felix_features)} in its FelixConfiguration", "Turn it off first."
        yield Problem(CLUSTER, "Calico", found, "its default data plane, without encryption", action, CODE)
    yield from _unsupported_target(request)
    if former.name == wanted.network:
        yield from _unsupported_mode(request, cluster, shown)


def _unsupported_target(request: Request) -> Iterable[Problem]:
    wanted, release = request.state.wanted, request.network.release
    if wanted.network == CALICO and release:
        action = "Remove the entry calico from cluster_charts."
        yield Problem(CLUSTER, release.subject, "Calico's chart", "its manifest", action, CODE)
    elif wanted.network == CALICO and wanted.needs.calico_mode != "vxlan":
        action = "Set it to vxlan. With BGP, Calico would also announce the routes of the other network."
        yield Problem(CLUSTER, "cluster_calico_mode", wanted.needs.calico_mode or "no value", "vxlan", action, CODE)
    elif wanted.network == CILIUM and not release:
        action = "Remove this variable. The run then installs Cilium's chart."
        yield Problem(CLUSTER, "cluster_network_manifests", "manifests for Cilium", "none", action, CODE)
    elif release:
        settings = _cilium_settings(request)
        for key, accepted in (("routing-mode", ("tunnel",)), ("ipam", ("kubernetes", "cluster-pool"))):
            if settings.get(key, accepted[0]) not in accepted:
                found, expected = f"{key}: {settings[key]}", " or ".join(accepted)
                action = "Remove this setting from its values. Two networks need their own tunnels and addresses."
                yield Problem(CLUSTER, release.subject, found, expected, action, CODE)
        if (pools := find(release.values, _POOLS)) and pools != [*map(str, wanted.pods)]:
            action = "Remove this setting from its values. The run chooses the ranges."
            yield Problem(CLUSTER, release.subject, f"{_POOLS}: {pools}", constants.POD_SUBNET, action, CODE)


def _unsupported_mode(request: Request, cluster: Observation, shown: ClusterNetwork) -> Iterable[Problem]:
    subnet = _running_subnet(request, cluster)
    own = [pool for pool in shown.calico_pools if not pool["spec"].get("disabled")]
    if [pool["spec"]["cidr"] for pool in own] != [subnet]:
        found, action = some([pool["spec"]["cidr"] for pool in own]), "Change the mode of your own pools yourself."
        yield Problem(CLUSTER, "IPPool objects", found, f"only one, with {subnet}", action, CODE)
    running, release = cluster.network.get("release"), rollout.calico_release(request.network.objects)
    if running != release:
        action = "Keep the release for this run. upgrade.yml with upgrade_network can change it afterwards."
        yield Problem(CLUSTER, "manifest of calico", release, f"{running}, as in the running cluster", action, CODE)


def _cilium_settings(request: Request) -> Document:
    named = (document for document in request.network.objects if document["metadata"].get("name") == "cilium-config")
    return next((document["data"] for document in named if document["kind"] == "ConfigMap"), {})


def _new(request: Request, former: Side, cluster: Observation, shown: ClusterNetwork) -> NetworkChange:
    wanted, release = request.state.wanted, request.network.release
    subnet = str(wanted.pods[0])
    node_ranges = [node["pod_cidr"] for node in cluster.nodes.values() if node.get("pod_cidr")]
    node_prefix = ipaddress.ip_network(node_ranges[0]).prefixlen if node_ranges else _DEFAULT_NODE_PREFIX
    prefix = min(node_prefix, _CALICO_BLOCK_PREFIX)
    used = [block for block in shown.calico_blocks if ":" not in block] if former.name == CALICO else node_ranges
    mode = wanted.needs.calico_mode
    change = NetworkChange(
        former=former,
        next=Side(wanted.network, mode, _objects_of_manifests(request), ports=_ports(wanted.network, mode)),
        former_subnet=_running_subnet(request, cluster),
        subnet=subnet,
        ranges=free_ranges(subnet, used, prefix, len(cluster.nodes)),
    )
    if change.changes_mode:
        return replace(change, pool=next(pool for pool in shown.calico_pools if not pool["spec"].get("disabled")))
    if not release:
        return change
    # The ranges in the Node objects cannot change, and the former network has used them.
    pools = {"clusterPoolIPv4PodCIDRList": [subnet], "clusterPoolIPv4MaskSize": prefix}
    values: Document = {"ipam": {"mode": "cluster-pool", "operator": pools}}
    settings = _cilium_settings(request)
    port = int(settings.get("tunnel-port") or descriptions.CILIUM_PORT)
    if former.name == FLANNEL and port == descriptions.CILIUM_PORT and settings.get("tunnel-protocol") != "geneve":
        if "tunnelPort" in release.values:
            found, action = f"tunnelPort: {release.values['tunnelPort']}", "Remove this setting from its values."
            raise Refusal([Problem(CLUSTER, release.subject, found, "another port than Flannel's", action, CODE)])
        port = values["tunnelPort"] = descriptions.CILIUM_PORT_BESIDE_FLANNEL
    cilium = replace(change.next, release=release.key, ports=list(descriptions.cilium_ports(port)))
    return replace(change, next=cilium, cilium_values=values)


def free_ranges(subnet: str, used: Iterable[str], prefix: int, nodes: int) -> list[str]:
    """Return a range of this size for each node, and as many again for new nodes if the subnet has enough.

    They come from the end of the subnet, because Kubernetes gives its nodes ranges from the beginning.

    Raises:
        Refusal: the subnet has too few unused ones.
    """
    unused = [part for part in map(ipaddress.IPv4Network, without(subnet, used)) if part.prefixlen <= prefix]
    available = sum(2 ** (prefix - part.prefixlen) for part in unused)
    if available < nodes:
        found, expected = f"{available} unused ranges of the size /{prefix} in {subnet}", f"{nodes}, one for each node"
        larger = ipaddress.IPv4Network(subnet).supernet()
        action = (
            f"The next network needs a second subnet. If nothing else uses {without(str(larger), [subnet])[0]}, "
            f"set {constants.POD_SUBNET} to {larger}, and run the same command again."
        )
        raise Refusal([Problem(CLUSTER, constants.POD_SUBNET, found, expected, action, "SubnetSize")])
    count = max(nodes, min(2 * nodes, available // 2))
    from_the_end = (chunk for part in reversed(unused) for chunk in reversed(list(part.subnets(new_prefix=prefix))))
    return [str(part) for part in ipaddress.collapse_addresses(islice(from_the_end, count))]
