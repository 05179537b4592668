# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One record for each playbook: what the frame requires of a run. docs/operations/runs.md shows them as a table."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed

from .._input import cluster_input
from .._input.inventory import GROUPS
from .._state import unfinished
from .._state.unfinished import RESTORE

DEAD = "cluster_dead"
# Values of ``Operation.groups``
CONTROL_PLANES = ("control_plane",)
WITH_KUBELET = ("etcd", "control_plane", "workers")
# Values of ``Operation.limit``
ANY, ALL_HOSTS, REFUSED = "allowed", "needs all its hosts", "refused"
# A value of ``Operation.planned_on``
ANYWHERE = "localhost:all"  # --limit can leave out localhost, and the run still returns a result
# Values of ``Operation.changes``
NEVER, ALWAYS = (), ("always",)


@dataclass(frozen=True)
class Operation:
    """The rules of a playbook.

    Attributes:
        groups: the run needs a host of them; none if the playbook needs no cluster.
        planned_on: the hosts of its plan, unless they are those of the groups.
        changes: the variables with which it changes the cluster, and so takes the lease.
        result: the variable in which it registers its plan.
        limit: its rule for ``--limit``.
        needs_answers: all its hosts have to answer. Other plans decide which ones they can do without.
        refuses_dead: none of its hosts may be dead.
        needs_control_plane: otherwise, it also works with an inventory of other hosts.
        uses_endpoint: it reaches the cluster at the inventory's endpoint, and does not create that endpoint.
        blocked_by: unfinished work that stops it. Its plan can name more, for single steps.
        repairs: it works on a cluster without a quorum, where it waits for no other run.
        names_misspelt: the opening warns of misspelt variables. The plan of site.yml does that itself.
        options: the variables that the approval of its plan covers, without the name of the playbook.
        widened_by: it also runs on the load balancers, unless this variable is off.
        work: the variable in which a host registers its work, if the user's input can leave that play without a host.
        goes_on_after: by registered variable, the steps whose failure ends the run only at its end.
        runs_hooks: it runs the user's hooks before a drain and after a node.
        plans_each_host: after its first plan, which names all steps, it plans the turn of each host anew.
    """

    groups: tuple[str, ...] = GROUPS
    planned_on: str = ""
    changes: tuple[str, ...] = NEVER
    result: str = ""
    limit: str = ANY
    needs_answers: bool = False
    refuses_dead: bool = False
    needs_control_plane: bool = True
    uses_endpoint: bool = False
    blocked_by: tuple[str, ...] = (RESTORE,)
    repairs: bool = False
    names_misspelt: bool = True
    options: tuple[str, ...] = ()
    widened_by: str = ""
    work: str = ""
    goes_on_after: Mapping[str, str] = field(default_factory=dict)
    runs_hooks: bool = False
    plans_each_host: bool = False

    def widened(self, is_on: bool) -> Operation:
        """Return the rules for a run in which the variable ``widened_by`` is on or off."""
        return replace(self, groups=(*self.groups, "load_balancers")) if is_on else self

    @property
    def allows_limit(self) -> bool:
        """Whether ``--limit`` may leave out one of its hosts."""
        return self.limit == ANY

    @property
    def hosts(self) -> str:
        """The host pattern of the play that makes the plan."""
        return self.planned_on or ":".join([*self.groups, f"!{DEAD}"])


OPERATIONS = {
    "site": Operation(changes=ALWAYS, result="cluster_plan_made", names_misspelt=False),
    "plan": Operation(result="cluster_plan_made", names_misspelt=False),
    "upgrade": Operation(
        WITH_KUBELET,
        changes=ALWAYS,
        result="upgrade_made",
        uses_endpoint=True,
        blocked_by=(RESTORE, unfinished.REPLACEMENT, unfinished.NETWORK_CHANGE),
        options=("batch", "versions", "etcd_image", "max_nodes"),
        runs_hooks=True,
    ),
    "reboot": Operation(
        WITH_KUBELET,
        changes=ALWAYS,
        result="reboot_made",
        uses_endpoint=True,
        options=("batch", "force", "update", "max_nodes", "security_update"),
        goes_on_after={"__reboot_pending": "updates"},
        widened_by="reboot_include_load_balancers",
        runs_hooks=True,
    ),
    "remove_node": Operation(
        CONTROL_PLANES,
        planned_on="localhost",
        changes=ALWAYS,
        result="remove_node_planned",
        limit=REFUSED,
        uses_endpoint=True,
        options=("name", "least_voters"),
        goes_on_after={"reset_made": "reset of the host"},
        runs_hooks=True,
    ),
    "replace": Operation(
        changes=ALWAYS,
        result="replace_made",
        limit=ALL_HOSTS,
        uses_endpoint=True,
        blocked_by=(
            RESTORE,
            unfinished.CA_ROTATION,
            unfinished.TAKEOVER,
            unfinished.NETWORK,
            unfinished.NETWORK_CHANGE,
            unfinished.UPGRADE,
            unfinished.ENDPOINT,
            unfinished.KEY_ROTATION,
            unfinished.HOOK,
            unfinished.DRAIN,
        ),
        options=("hosts", "batch"),
        runs_hooks=True,
        plans_each_host=True,
    ),
    "change_network": Operation(
        ("control_plane", "workers"),
        changes=ALWAYS,
        result="change_network_made",
        limit=ALL_HOSTS,
        uses_endpoint=True,
        blocked_by=(
            RESTORE,
            unfinished.CA_ROTATION,
            unfinished.TAKEOVER,
            unfinished.NETWORK,
            unfinished.UPGRADE,
            unfinished.ENDPOINT,
            unfinished.REPLACEMENT,
        ),
        options=("batch", "max_nodes"),
        runs_hooks=True,
    ),
    "recover": Operation(
        changes=("recover_apply",),
        result="recover_made",
        limit=ALL_HOSTS,
        blocked_by=(),
        repairs=True,
        options=("snapshot", "survivor", "forget"),
        goes_on_after={
            "__site_coredns": "settings of CoreDNS",
            "__recover_restarted": "restart of pods",
            "__recover_unencrypted": "encryption of the snapshot",
            "__recover_former": "encryption of etcd's former data",
        },
    ),
    "certificates": Operation(
        WITH_KUBELET,
        changes=("certificates_renew", "certificates_rotate_ca"),
        result="certificates_made",
        needs_control_plane=False,
        uses_endpoint=True,
        options=("days", "rotate_ca"),
    ),
    "encryption": Operation(
        CONTROL_PLANES, changes=("encryption_action",), result="__encryption_made", options=("action",)
    ),
    "etcd_maintenance": Operation(CONTROL_PLANES, changes=ALWAYS, result="__etcd_maintenance_look", options=("force",)),
    "take_over_etcd": Operation(
        CONTROL_PLANES,
        changes=ALWAYS,
        result="__take_over_etcd",
        limit=ALL_HOSTS,
        needs_answers=True,
        refuses_dead=True,
    ),
    "self_hosting": Operation(
        CONTROL_PLANES,
        changes=ALWAYS,
        result="__self_hosting_look",
        limit=ALL_HOSTS,
        needs_answers=True,
        options=("state",),
    ),
    "reset": Operation(
        changes=ALWAYS,
        result="reset_plan_made",
        needs_control_plane=False,
        blocked_by=(),
        options=("packages", "keep_snapshots"),
    ),
    "pools": Operation(
        changes=ALWAYS,
        result="__pools_made",
        limit=ALL_HOSTS,
        uses_endpoint=True,
        blocked_by=(RESTORE, unfinished.CA_ROTATION, unfinished.ENDPOINT, unfinished.NETWORK_CHANGE),
        options=("revoke",),
    ),
    "pool_image": Operation(groups=(), planned_on=ANYWHERE, changes=ALWAYS, result="__pool_image_made"),
    "health": Operation(),
    "snapshot": Operation(CONTROL_PLANES),
    "rehearse_restore": Operation(groups=(), planned_on=ANYWHERE, work="rehearse_restore_made"),
    "open_snapshot": Operation(groups=(), planned_on=ANYWHERE, work="open_snapshot_done"),
    "export": Operation(groups=(), planned_on="all:!bastion", names_misspelt=False),  # kubespray's jump host
    # They contact no host. A dead one needs its files when it is back.
    "artifacts": Operation(planned_on=":".join(GROUPS)),
    "bundle": Operation(planned_on=":".join(GROUPS)),
}


def check(
    operation: Operation, groups: Mapping[str, Collection[str]], limit: Collection[str] | None, tags: Collection[str]
) -> Iterator[Problem]:
    """Check the groups and the command line. ``limit`` has the hosts that ``--limit`` selects."""
    if not {"all", "untagged"} & {*tags}:
        action = "Remove them. Each step needs the steps before it. To choose hosts, use --limit."
        yield Problem(CLUSTER, "--tags", ", ".join(tags), "no tags", action, "TasksLeftOut")
    if not operation.groups:
        if not groups["all"] and operation.planned_on != ANYWHERE:
            action = "Name the hosts of the cluster with -i."
            yield Problem(CLUSTER, "inventory", "no host", "at least one", action, "MissingHosts")
        return
    dead = set(groups.get(DEAD, ()))
    hosts = {host for name in operation.groups for host in groups.get(name, ())}
    alive = hosts - dead
    alive_control_planes = set(groups.get("control_plane", ())) - dead
    if not alive or (operation.needs_control_plane and not alive_control_planes):
        yield from cluster_input.no_control_plane(groups)
    if operation.refuses_dead and hosts & dead:
        action = "All members have to work while one moves. Repair the host, and take it out of this group."
        yield Problem(CLUSTER, f"group {DEAD}", listed(sorted(hosts & dead)), "no control plane", action, "HostLeftOut")
    if limit is not None:
        yield from _check_limit(operation, set(limit), alive, has_dead_hosts=bool(dead))


def _check_limit(operation: Operation, limit: set[str], alive: set[str], *, has_dead_hosts: bool) -> Iterator[Problem]:
    """Check ``--limit`` against the hosts of the operation that are not dead."""
    if operation.limit == REFUSED:
        action = "Set the host to remove with -e remove_node_name=NAME only."
        yield Problem(CLUSTER, "--limit", listed(sorted(limit)), "no limit", action, "HostLeftOut")
    elif not alive & limit:
        has_all_groups = set(operation.groups) == set(GROUPS)
        found = "no host of the cluster" if has_all_groups else f"no host of {', '.join(operation.groups)}"
        action = f"Correct it, or the group {DEAD}." if has_dead_hosts else "Correct it."
        yield Problem(CLUSTER, "--limit", found, "at least one", action, "MissingHosts")
    elif operation.limit == ALL_HOSTS and alive - limit:
        found = f"{listed(sorted(alive - limit))} left out"
        expected = "all control planes" if operation.groups == CONTROL_PLANES else "all hosts"
        yield Problem(CLUSTER, "--limit", found, expected, "Run without --limit.", "HostLeftOut")
