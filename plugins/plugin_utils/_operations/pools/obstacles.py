# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Why pools.yml must not begin. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import names, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import check as config_check

from ..._input import pools as pool_input
from ..._subjects import pools
from .request import Request

# Its kubeadm is the first with the API v1beta4, and its API server has ValidatingAdmissionPolicy.
FIRST_MINOR = 31


def find(request: Request, view: Mapping[str, Any], version: versions.Version) -> Iterator[Problem]:
    if request.pools:
        yield from _of_cluster(request, version)
    for name in request.revoked:
        if name not in request.files:
            expected = f"the name of a pool: {some(sorted(request.files)) or 'there is none'}"
            yield Problem(CLUSTER, "pools_revoke", name, expected, "Correct it.", "InvalidVariable")
    for name in view["unguarded"]:
        found, expected = "a binding that approves its requests for any node", "none"
        action = "Remove system:bootstrappers from the ClusterRoleBindings of the role that ends with :nodeclient."
        yield Problem(CLUSTER, f"token of the pool {name}", found, expected, action, "Pool")
    for name, nodes in pools.nodes_by_pool(request.state.api.nodes).items():
        if name not in request.pools:
            action = f"Keep the pool until its machines are gone. Then run {pools.removal(nodes)}."
            found = f"the nodes {some(nodes)}, but no entry in {pool_input.VARIABLE}"
            yield Problem(CLUSTER, f"pool {name}", found, "an entry for each pool with nodes", action, "Pool")
    for file in request.files.values():
        if file.obstacle:
            action = "Remove it, or set pools_directory."
            yield Problem(CLUSTER, file.path, file.obstacle, "a private file for user data", action, "Pool")


def _of_cluster(request: Request, version: versions.Version) -> Iterator[Problem]:
    wanted = request.state.wanted
    subnets = [str(subnet) for subnet in (*wanted.pods, *wanted.services)]

    def unsupported(found: str, expected: str, action: str) -> Problem:
        return Problem(CLUSTER, pool_input.VARIABLE, found, expected, action, "ConflictingVariables")

    if version.minor < FIRST_MINOR:
        yield unsupported(f"Kubernetes {version}", f"1.{FIRST_MINOR} or later", "Upgrade the cluster first.")
    if wanted.local_proxy:
        action = "Give the cluster an endpoint that new machines can reach, or remove the pools."
        yield unsupported("a proxy on each node as the endpoint", "a load balancer or a virtual IP", action)
    if any(":" in subnet for subnet in subnets):
        yield unsupported("a cluster with IPv6", "one with only IPv4", "Add these workers to the inventory instead.")
    for pool in request.pools.values():
        subject = f"{pool_input.VARIABLE}.{pool.name}"
        yield from config_check.check("KubeletConfiguration", pool.kubelet, version, f"{subject}.kubelet")
        for subnet in pool_input.overlapping(pool.addresses, subnets):
            expected, action = "no addresses of pods or Services", "Name only the subnets of the machines."
            yield Problem(CLUSTER, f"{subject}.addresses", subnet, expected, action, "ConflictingVariables")
    for host in sorted(wanted.control_plane | wanted.workers):
        observation = request.state.answered.get(host)
        node = observation.node_name if observation else wanted.node_name(host)
        if (pool_name := names.pool_in(node)) in request.pools:
            expected = f"a name that the token of the pool {pool_name} cannot get"
            yield Problem(host, "node name", node, expected, "Rename the pool.", "ConflictingVariables")
