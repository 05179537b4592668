# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A check, and its input."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import asdict, dataclass
from functools import cached_property

import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.maintenance import despite_alarm
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.cluster import Cluster
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.host import Host

from .._input.wanted import Wanted
from .._state import conflicts
from .._state.findings import FAIL, PASS, STATUSES, UNKNOWN, WARN, Finding, each
from .._state.observation import Observation
from .._state.unfinished import UPGRADE, Unfinished, unfinished

__all__ = [
    "Check",
    "FAIL",
    "Finding",
    "NotObserved",
    "PASS",
    "STATUSES",
    "State",
    "UNKNOWN",
    "WARN",
    "as_record",
    "documentation",
    "check",
    "each",
]


def documentation(code: str) -> str:
    """The place on the documentation site that explains a code. ``Port-6443`` has the anchor ``Port``."""
    return f"docs/messages.html#{code.partition('-')[0]}"


def as_record(finding: Finding, waived: str = "") -> dict[str, str]:
    """A finding in the form of health.json, with the user's reason if it is waived."""
    return {"status": finding.status, **asdict(finding.problem), "waived": waived}


class NotObserved(Exception):
    """A check lacks what it needs. Its status is unknown then."""


@dataclass(frozen=True)
class State:
    """What checks read.

    Attributes:
        wanted: the cluster that the inventory describes.
        seen: by host; None if it did not answer.
        seconds: how long it took to look at the hosts.
    """

    wanted: Wanted
    seen: Mapping[str, Observation | None]
    seconds: float = 0.0

    @cached_property
    def looks(self) -> dict[str, Observation]:
        """The hosts that have answered."""
        return {host: look for host, look in sorted(self.seen.items()) if look}

    @cached_property
    def hosts(self) -> dict[str, Host]:
        """What runs on them, if the run has asked for it."""
        return {host: look.health for host, look in self.looks.items() if look.health}

    @cached_property
    def control_planes(self) -> dict[str, Observation]:
        """Those whose API server shows the cluster. One with an etcd of its own would show an empty one."""
        able = conflicts.showing_cluster(self.looks)
        return {host: look for host, look in able.items() if host in self.wanted.control_plane}

    @cached_property
    def members(self) -> tuple[Member, ...]:
        """The longest list of etcd's members. A member that has lost its data may list only itself."""
        views = (look.members for look in self.looks.values())
        return max(views, key=lambda view: (len(view), sum(one.healthy for one in despite_alarm(view))), default=())

    @cached_property
    def unfinished(self) -> dict[str, Unfinished]:
        return {work.name: work for work in unfinished(self.looks, self.wanted.endpoint)}

    @property
    def api(self) -> Observation:
        """One of these control planes."""
        if not self.control_planes:
            raise NotObserved("no API server that shows the cluster")
        return next(iter(self.control_planes.values()))

    @property
    def cluster(self) -> Cluster:
        """What one of them shows of the cluster's health."""
        found = [look.cluster_health for look in self.control_planes.values() if look.cluster_health]
        if not found:
            raise NotObserved(self.api.cluster_health_error or "no answer")
        return found[0]

    @cached_property
    def _hosts_by_node(self) -> dict[str, str]:
        names = {self.wanted.node_name(host): host for host in self.seen}
        return names | {look.node_name: host for host, look in self.looks.items()}

    @property
    def version_option(self) -> str:
        """What lets hosts join while an upgrade waits in the inventory, or is unfinished."""
        recorded = self.control_planes and self.api.versions.get("recorded")
        return f" -e cluster_kubernetes_version={recorded}" if recorded and recorded != str(self.wanted.version) else ""

    def repair_of(self, name: str) -> str:
        """The advice for a node or a member that does not work. recover.yml removes unlisted ones only by name."""
        hosts = self.wanted.control_plane | self.wanted.workers | self.wanted.etcd
        is_listed = name in (CLUSTER, *self._hosts_by_node, *map(self.wanted.node_name, hosts - self.seen.keys()))
        return f"recover.yml{self.version_option}{'' if is_listed else f' -e recover_forget={name}'}"

    def join_of(self, host: str) -> str:
        """The advice for a host that has to become a node. site.yml refuses two versions, and former nodes."""
        look = self.looks[host]
        is_new = UPGRADE not in self.unfinished and not look.etcd.data and look.node_name not in self.api.nodes
        return f"{'site.yml' if is_new else 'recover.yml -e recover_apply=true'}{self.version_option}"

    def is_empty(self, host: str) -> bool:
        """Whether it lacks the cluster's files, as after a reset or a new installation."""
        return bool(self.api.ca) and not self.looks[host].ca

    def zones_of(self, host: str) -> tuple[str, ...]:
        """That of its node, and that of the inventory if it differs. An etcd host has only the second."""
        name = self.looks[host].node_name if host in self.looks else self.wanted.node_name(host)
        node = self.api.nodes.get(name, {}) if self.control_planes else {}
        named = self.wanted.details.nodes.get(host, {}).get("labels", {}).get(constants.ZONE)
        return tuple(dict.fromkeys(str(zone) for zone in (node.get("zone"), named) if zone))

    def host_of(self, node: str) -> str:
        """The inventory name for the name of a node or an etcd member."""
        return self._hosts_by_node.get(node, node)


@dataclass(frozen=True)
class Check:
    """A function that yields what is wrong, and the finding for the case that nothing is."""

    code: str
    subject: str
    good: str
    function: Callable[[State], Iterable[Finding]]

    def __call__(self, state: State) -> list[Finding]:
        try:
            found = [*self.function(state)]
            if not found and not state.looks:
                raise NotObserved("no host that answers")
        except (NotObserved, yaml.YAMLError) as error:
            why = str(error) if isinstance(error, NotObserved) else "a damaged configuration"
            action = "Correct the errors, and run again."
            return [Finding(UNKNOWN, Problem(CLUSTER, self.subject, why, self.good, action, self.code))]
        good = self.good if len(state.looks) == len(state.seen) else f"{self.good}, as far as hosts answer"
        return found or [Finding(PASS, Problem(CLUSTER, self.subject, good, "", "", self.code))]


def check(code: str, subject: str, good: str) -> Callable[[Callable[[State], Iterable[Finding]]], Check]:
    """Make a function a check."""
    return lambda function: Check(code, subject, good, function)
