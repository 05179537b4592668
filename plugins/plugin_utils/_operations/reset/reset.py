# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a host before a reset, and the reasons to refuse the reset. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed, some

from ..._input import advice

# The confirmation if no host shows a cluster. Files of an incomplete one may exist.
NO_CLUSTER = "none"
_ID = re.compile(r"[0-9a-f]{12}")


@dataclass(frozen=True)
class Look:
    """The state of one host.

    Attributes:
        names: names that its node and its etcd member may have.
        ids: IDs of the clusters whose CA it has.
        removed: what a reset would remove.
        left: what a reset would keep, although it may belong to the cluster.
        error: why the host cannot be reset; empty if it can.
        nodes: whether each node is Ready, from the host's API server; None if that does not answer.
        members: names of the etcd members, from the host's own member; None if that does not answer.
    """

    names: frozenset[str] = frozenset()
    ids: frozenset[str] = frozenset()
    removed: tuple[str, ...] = ()
    left: tuple[str, ...] = ()
    error: str = ""
    nodes: Mapping[str, bool] | None = None
    members: frozenset[str] | None = None

    @classmethod
    def of(cls, info: Mapping[str, Any], preview: Mapping[str, Any] | None, ids: Collection[str] = ()) -> Look:
        """From the results of two modules.

        Args:
            info: result of node_info.
            preview: result of kubeadm_reset in check mode; None for a host that is not to be reset.
            ids: cluster IDs of a host without a preview.
        """
        api, etcd = info.get("api") or {}, info.get("etcd") or {}
        result = preview or {"cluster_ids": ids, "removed": [], "left": []}
        return cls(
            names=frozenset(filter(None, (info.get("node_name"), info.get("identity")))),
            ids=frozenset(result.get("cluster_ids") or ()),
            removed=tuple(result.get("removed") or ()),
            left=tuple(result.get("left") or ()),
            error="" if "removed" in result else str(result.get("msg") or "the check of the host failed"),
            nodes={name: node["ready"] for name, node in api["nodes"].items()} if api.get("answers") else None,
            members=frozenset(member["name"] for member in etcd["members"]) if etcd.get("answers") else None,
        )


def unconfirmed(confirmed: str, looks: Mapping[str, Look]) -> list[Problem]:
    """The user has to confirm the ID of the cluster on all hosts."""
    ids = sorted({each for look in looks.values() for each in look.ids})
    if not (_ID.fullmatch(confirmed) or (confirmed == NO_CLUSTER and not ids)):
        choices = [f"{each} ({_hosts_of(each, looks)})" for each in ids]
        return [
            Problem(
                host=CLUSTER,
                subject="reset_confirm",
                found=repr(confirmed) if confirmed else "nothing",
                expected=" or ".join(choices) or f"{NO_CLUSTER}, because no host shows a cluster",
                action=f"To delete the cluster, add -e reset_confirm={ids[0] if ids else NO_CLUSTER}.",
                code="Confirmation",
            )
        ]
    return [
        Problem(
            host=host,
            subject="cluster",
            found=", ".join(sorted(look.ids)),
            expected=f"{confirmed}, as in reset_confirm",
            action="Leave this host out with --limit, or correct reset_confirm.",
            code="ForeignCluster",
        )
        for host, look in looks.items()
        if look.ids - {confirmed}
    ]


def _hosts_of(cluster: str, looks: Mapping[str, Look]) -> str:
    return listed(sorted(host for host, look in looks.items() if cluster in look.ids))


def in_running_cluster(
    confirmed: str,
    looks: Mapping[str, Look],
    outside: Mapping[str, Look | None],
    load_balancers: Collection[str],
    silent: Collection[str],
) -> list[Problem]:
    """Hosts of a cluster that keeps running on other hosts. Their nodes and members have to be removed first."""
    elsewhere = {host: look for host, look in outside.items() if look is not None}
    everyone = [*looks.values(), *elsewhere.values()]
    views = [look.nodes for look in everyone if look.nodes is not None]
    own = {name for look in looks.values() for name in look.names} | {*silent}
    ready = sorted({name for view in views for name, is_ready in view.items() if is_ready and name not in own})
    if not views:
        unknown = sorted(host for host, look in elsewhere.items() if look.ids)
        return [_no_api_server(unknown)] if unknown else []
    if not ready:
        return []
    listed = {name for view in views for name in view}
    listed |= {name for look in everyone for name in look.members or ()}
    return [
        Problem(
            host=host,
            subject="node" if look.names & listed else "load balancer",
            found=f"a host of cluster {', '.join(sorted(look.ids)) or confirmed}, which also runs on {some(ready)}",
            expected="a host that is not in a cluster, or all hosts of the cluster in this run",
            action=f"Run remove_node.yml {advice.extra_variable('remove_node_name', host)} first. "
            "To delete the cluster, run without --limit."
            if look.names & listed
            else "Remove it from the group load_balancers first. To delete the cluster, run without --limit.",
            code="StillInCluster",
        )
        for host, look in looks.items()
        if look.names & listed or host in load_balancers
    ]


def _no_api_server(hosts: list[str]) -> Problem:
    return Problem(
        host=CLUSTER,
        subject="API servers",
        found=f"no answer, but {some(hosts)} outside of this run belong to a cluster",
        expected="an answer, or all hosts of the cluster in this run",
        action="Repair the cluster with recover.yml. To delete it, run without --limit.",
        code="NoAPIServer",
    )
