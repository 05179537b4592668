# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a change of the pod network that work through the API. Each one can be repeated."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace

from .._common import wait
from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem, Refusal, refuse, some
from .._kubernetes import apply, bridge, network_policies, pods, records
from .._kubernetes.client import KubeApi, is_ready
from .._kubernetes.discovery import Discovery
from . import calico_pools, change_facts, descriptions, object_removal, policy_suspension
from .change import CILIUM_VALUES, CODE, FORMER, LABEL, NEXT, RECORD, NetworkChange, other, write

_TUNNEL_ADDRESS = "projectcalico.org/IPv4VXLANTunnelAddr"
_OR_BACK = "Correct the cause, and run the same command again. To go back, first take the change of the inventory back."


class Steps:
    """Each public method is a value of the option ``step`` of the module ``network_change``.

    Args:
        api: an API server.
        change: as the plan has it.
        target: the side that the inventory asks for.
        seconds: the limit of each wait.
    """

    def __init__(self, api: KubeApi, change: NetworkChange, target: str, seconds: int) -> None:
        self._api, self._change, self._target, self._seconds = api, change, target, seconds
        self._leaving = change.side(other(target))

    def begin(self) -> None:
        """Record the change, suspend the policies, and keep a running Calico out of the next network's addresses."""
        api, change = self._api, self._change
        write(api, change)
        if change.changes_mode:
            self._apply(calico_pools.parts(change, FORMER))
            api.delete(f"{calico_pools.POOLS}/{change.pool['name']}")
            return
        of_calico = policy_suspension.of_calico(policy_suspension.own_objects(api, descriptions.CALICO))
        self._apply(policy_suspension.allowing_all(policy_suspension.policies(api), in_calico=bool(of_calico)))
        if change.former.name == descriptions.CALICO.name:
            self._apply([calico_pools.reservation(change, FORMER)])

    def start(self) -> None:
        """Wait until the next network works on each node. Its own manifests can have policies, but no later ones."""
        if self._change.changes_mode:
            self._apply(calico_pools.parts(self._change, NEXT))
            self._await("tunnel of VXLAN", "nodes without an address:", self._without_tunnel)
        else:
            self._apply(policy_suspension.refusing_new_ones(self._api))
        self.wait()

    def wait(self) -> None:
        """Wait until each node has a Ready agent of the target network, with its present settings."""
        name = descriptions.OF_NODES[self._change.side(self._target).name].agent
        if name:
            self._await(f"DaemonSet {name}", "nodes without a Ready pod:", lambda: self._without_agent(name))

    def restart(self, node: str) -> None:
        """Replace the pods of DaemonSets, which a drain leaves in the other network."""
        left = [
            pod
            for pod in change_facts.in_pod_network(pods.on_node(self._api, node))
            if self._change.side_of(pod["status"]["podIP"]) != self._target
            and pods.controller(pod).get("kind") == "DaemonSet"
        ]
        for pod in left:
            self._api.delete(f"/api/v1/namespaces/{pod['metadata']['namespace']}/pods/{pod['metadata']['name']}")
        self._await(f"node {node}", "pods without a Ready successor:", lambda: self._not_replaced(node, left))

    def commit(self) -> None:
        """Give the way back up, unless a pod still uses the network that leaves."""
        side = other(self._target)
        if not self._change.leaving:  # afterwards, the remaining network gives out addresses of both sides
            self._await(
                f"pod network {self._leaving.title}",
                "pods that still use it on",
                lambda: change_facts.nodes_with_pods(self._api, self._change)[side],
            )
            write(self._api, replace(self._change, leaving=side))
        if self._target == NEXT:
            records.write(self._api, CILIUM_VALUES, self._change.cilium_values)

    def remove(self) -> None:
        """Delete the objects of the network that leaves. Helm has uninstalled its release."""
        if self._change.changes_mode:
            for pool in calico_pools.parts(self._change, other(self._target)):
                self._api.delete(f"{calico_pools.POOLS}/{pool['metadata']['name']}")
            self._apply([calico_pools.whole(self._change, self._target)])
            return
        network = descriptions.OF_NODES[self._leaving.name]
        staying = self._change.side(self._target).objects
        names = [object_removal.Name.of(name) for name in self._leaving.objects if name not in staying]
        object_removal.delete(self._api, names)
        agents = (network.agent, network_policies.ENFORCER) if network.bridges else (network.agent,)
        self._await(f"pod network {network.name}", "pods that do not end on", lambda: self._with_agent(agents))
        if network == descriptions.BRIDGE:
            for permission in bridge.OBJECTS:
                self._api.delete(bridge.path(permission))
        namespace = self._leaving.release.partition("/")[0]
        if network.bridges and namespace:
            object_removal.delete(self._api, object_removal.of_enforcer(namespace))
        if network == descriptions.CILIUM:
            object_removal.delete_leases(self._api, network, namespace)
        object_removal.delete_containers(self._api, network, names)
        object_removal.unmark_nodes(self._api, network)

    def end(self) -> None:
        """Enforce the policies again, give the remaining network the whole subnet, and delete the record."""
        for document in policy_suspension.refusing_new_ones(self._api):
            self._api.delete(Discovery(self._api).path(document))
        temporary = f"?labelSelector={LABEL}"
        for policy in self._api.each(network_policies.POLICIES + temporary):
            path = "/apis/networking.k8s.io/v1/namespaces/{namespace}/networkpolicies/{name}"
            self._api.delete(path.format(**policy["metadata"]))
        for kind in (policy_suspension.CALICO_POLICIES, calico_pools.RESERVATIONS, calico_pools.POOLS):
            for document in self._api.each(kind + temporary):
                self._api.delete(f"{kind}/{document['metadata']['name']}")
        records.write(self._api, RECORD, {})

    def _apply(self, wanted: Iterable[Document]) -> None:
        objects = apply.Objects(self._api, wanted, check_mode=False)
        objects.keep()
        refuse([Problem(CLUSTER, "API", refusal, "that it accepts it", _OR_BACK, CODE) for refusal in objects.refused])

    def _await(self, subject: str, found: str, remaining: Callable[[], list[str]]) -> None:
        """Wait until no name remains. The time begins again with each one less, so it suits any number of nodes."""
        names = wait.result(remaining, self._seconds, 1, done=lambda _names: True, repeats=lambda _error: True)
        while names:
            before = len(names)
            names = self._fewer_than(before, remaining)
            if len(names) >= before:
                action = "Correct the cause, and run the same command again." if self._change.leaving else _OR_BACK
                if not self._change.changes_mode:
                    action += " Until the change has ended, NetworkPolicy objects do not apply."
                expected = f"none after {self._seconds} s"
                raise Refusal([Problem(CLUSTER, subject, f"{found} {some(names)}", expected, action, CODE)])

    def _fewer_than(self, count: int, remaining: Callable[[], list[str]]) -> list[str]:
        return wait.result(remaining, self._seconds, 1, done=lambda now: len(now) < count, repeats=lambda _error: True)

    def _without_tunnel(self) -> list[str]:
        nodes = (node["metadata"] for node in self._api.nodes())
        return [node["name"] for node in nodes if not node.get("annotations", {}).get(_TUNNEL_ADDRESS)]

    def _pods_of(self, daemon_sets: Iterable[str], namespace: str = "") -> list[Document]:
        owners = {("DaemonSet", name) for name in daemon_sets}
        candidates = self._api.each(f"/api/v1/namespaces/{namespace}/pods" if namespace else "/api/v1/pods")
        return [
            pod for pod in candidates if (pods.controller(pod).get("kind"), pods.controller(pod).get("name")) in owners
        ]

    def _with_agent(self, daemon_sets: Iterable[str]) -> list[str]:
        return sorted({pod["spec"].get("nodeName", "") for pod in self._pods_of(daemon_sets)})

    def _without_agent(self, name: str) -> list[str]:
        working = set()
        for daemon_set in self._api.each(f"/apis/apps/v1/daemonsets?fieldSelector=metadata.name={name}"):
            generation = daemon_set["metadata"]["annotations"]["deprecated.daemonset.template.generation"]
            keeps_pods = daemon_set["spec"]["updateStrategy"]["type"] == "OnDelete"
            for pod in self._pods_of([name], daemon_set["metadata"]["namespace"]):
                is_current = keeps_pods or pod["metadata"]["labels"].get("pod-template-generation") == generation
                if is_current and pods.is_active(pod) and is_ready(pod):
                    working.add(pod["spec"]["nodeName"])
        return sorted({node["metadata"]["name"] for node in self._api.nodes()} - working)

    def _not_replaced(self, node: str, former_pods: Iterable[Document]) -> list[str]:
        """A pod that was not Ready before only has to end."""
        present = list(pods.on_node(self._api, node))
        uids = {pod["metadata"]["uid"] for pod in present}
        ready_owners = {pods.controller(pod).get("uid") for pod in present if pods.is_active(pod) and is_ready(pod)}
        return [
            pods.title(pod)
            for pod in former_pods
            if pod["metadata"]["uid"] in uids or (is_ready(pod) and pods.controller(pod)["uid"] not in ready_owners)
        ]
