# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the API shows of Calico, and how Calico reacts to another mode of kube-proxy."""

from __future__ import annotations

import re
import time

from .._common import wait
from .._common.https_json import Document, RequestFailed
from .._kubernetes import pods
from .._kubernetes.client import KubeApi, is_ready
from .agents import PAUSED

# Felix looks at kube-proxy's rules every 15 s, and restarts inside its container. If that goes wrong, the pod stays
# Ready until three probes have failed, which are 10 s apart.
_SETTLE_SECONDS = 45

_AGENTS = "/apis/apps/v1/namespaces/kube-system/daemonsets/calico-node"
_POOLS = "/apis/crd.projectcalico.org/v1/ippools"
_ROLE = "/apis/rbac.authorization.k8s.io/v1/clusterroles/calico-node"
_ADMIN_POLICIES = {
    "AdminNetworkPolicy": "/apis/policy.networking.k8s.io/v1alpha1/adminnetworkpolicies",
    "BaselineAdminNetworkPolicy": "/apis/policy.networking.k8s.io/v1alpha1/baselineadminnetworkpolicies",
}


def installation(api: KubeApi) -> Document:
    """Return the ``release`` of a Calico from manifests, whether its upgrade is ``paused``, and its ``pool_modes``.

    If no pool gives addresses to pods, ``disabled_pools`` has the names of the disabled ones. ``rules`` has the
    permissions of its agents. See ``_admin_policies`` for ``admin_policies``.
    """
    agents = api.find(_AGENTS)
    try:
        pools = {pool["metadata"]["name"]: pool["spec"] for pool in api.get(_POOLS)["items"]}
    except RequestFailed as error:
        if error.status not in (404, 503):  # an API server serves custom resources only a moment after its start
            raise
        pools = {}
    state: Document = {"pool_modes": sorted({_mode(pool) for pool in pools.values() if _is_for_pods(pool)})}
    disabled = sorted(name for name, pool in pools.items() if pool.get("disabled"))
    if disabled and not state["pool_modes"]:
        state["disabled_pools"] = disabled
    state["admin_policies"] = _admin_policies(api)
    if agents:
        state["rules"] = (api.find(_ROLE) or {}).get("rules") or []
        state["release"] = agents["spec"]["template"]["spec"]["containers"][0]["image"].rpartition(":")[2]
        state["paused"] = PAUSED in agents["metadata"].get("annotations", {})
    return state


def _admin_policies(api: KubeApi) -> list[str] | None:
    """Return the kind and name of each policy that Calico enforces only before 3.32; None if they are unknown."""
    try:
        return [
            f"{kind} {policy['metadata']['name']}"
            for kind, path in _ADMIN_POLICIES.items()
            for policy in (api.find(path) or {}).get("items") or ()
        ]
    except RequestFailed:
        return None


def _is_for_pods(pool: Document) -> bool:
    """Return whether pods get IPv4 addresses from it. A disabled pool usually names a network that needs no NAT."""
    uses = pool.get("allowedUses") or ["Workload"]
    return ":" not in pool["cidr"] and "Workload" in uses and not pool.get("disabled")


def _mode(pool: Document) -> str:
    for tunnel in ("vxlan", "ipip"):
        if pool.get(f"{tunnel}Mode") in ("Always", "CrossSubnet"):
            return tunnel
    return "bgp"


def follows_kube_proxy(release: str) -> bool | None:
    """Return whether the default of Felix's NFTablesMode is Auto. None if this tag, image or URL has no version."""
    version = re.search(r"(?:^|[:/])v(\d+)\.(\d+)\.", release)
    return (int(version[1]), int(version[2])) >= (3, 32) if version else None


def wait_until_settled(api: KubeApi, node: str, seconds: float) -> bool:
    """Wait until calico-node has had time to follow kube-proxy, and return whether it is Ready then.

    The result is true at once if this release does not follow kube-proxy.
    """
    settled_at = time.monotonic() + _SETTLE_SECONDS

    def has_settled() -> bool:
        following = filter(_is_following, pods.on_node(api, node))
        return all(is_ready(pod) and time.monotonic() >= settled_at for pod in following)

    return wait.until(has_settled, _SETTLE_SECONDS + seconds, pause=2)


def _is_following(pod: Document) -> bool:
    containers = pod["spec"]["containers"]
    return any(entry["name"] == "calico-node" and follows_kube_proxy(entry["image"]) for entry in containers)
