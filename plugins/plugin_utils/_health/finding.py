# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a health check is (``check``), and what it reads (``State``). ``checks`` says how to add one."""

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
    "NOT_CHECKED",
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

NOT_CHECKED = "Correct the errors, and run again."
"""The action of a check that could not run."""


def documentation(code: str) -> str:
    """Return the page of the installed collection, and the row, that explain a code. ``Port-6443`` has ``Port``."""
    return f"docs/messages.md#{code.partition('-')[0]}"


def as_record(finding: Finding, waived: str = "") -> dict[str, str]:
    """Return a finding in the form of health.json, with the user's reason if it is waived."""
    return {"status": finding.status, **asdict(finding.problem), "waived": waived}


class NotObserved(Exception):
    """A check lacks what it needs. Its status is unknown then."""


@dataclass(frozen=True)
class State:
    """The input of every check: the inventory, and what the run has observed.

    Attributes:
        wanted: the cluster that the inventory describes.
        seen: the observation of each host, or None if the host did not answer.
        seconds: how long it took to observe the hosts.
    """

    wanted: Wanted
    seen: Mapping[str, Observation | None]
    seconds: float = 0.0

    @cached_property
    def answered(self) -> dict[str, Observation]:
        """Return the observations of the hosts that have answered, sorted by host."""
        return {host: observation for host, observation in sorted(self.seen.items()) if observation}

    @cached_property
    def hosts(self) -> dict[str, Host]:
        """Return what runs on each of these hosts, if the run has inspected that."""
        return {host: observation.health for host, observation in self.answered.items() if observation.health}

    @cached_property
    def control_planes(self) -> dict[str, Observation]:
        """Return the control planes whose API server shows the cluster.

        A control plane with a separate etcd would show an empty cluster.
        """
        showing = conflicts.showing_cluster(self.answered)
        return {host: observation for host, observation in showing.items() if host in self.wanted.control_plane}

    @cached_property
    def members(self) -> tuple[Member, ...]:
        """Return the longest list of etcd's members. A member that has lost its data may list only itself."""

        def length_and_health(members: tuple[Member, ...]) -> tuple[int, int]:
            return len(members), sum(member.healthy for member in despite_alarm(members))

        return max((observation.members for observation in self.answered.values()), key=length_and_health, default=())

    @cached_property
    def unfinished(self) -> dict[str, Unfinished]:
        """Return the operations that were interrupted, by name."""
        return {work.name: work for work in unfinished(self.answered, self.wanted.endpoint)}

    @property
    def api(self) -> Observation:
        """Return the observation of the first control plane that shows the cluster, or raise ``NotObserved``."""
        if not self.control_planes:
            raise NotObserved("no API server that shows the cluster")
        return next(iter(self.control_planes.values()))

    @property
    def cluster(self) -> Cluster:
        """Return the health of nodes, pods and other objects as an API server shows it, or raise ``NotObserved``."""
        views = [
            observation.cluster_health for observation in self.control_planes.values() if observation.cluster_health
        ]
        if not views:
            raise NotObserved(self.api.cluster_health_error or "no answer")
        return views[0]

    @cached_property
    def _hosts_by_node(self) -> dict[str, str]:
        names = {self.wanted.node_name(host): host for host in self.seen}
        return names | {observation.node_name: host for host, observation in self.answered.items()}

    @property
    def version_option(self) -> str:
        """Return the option that lets hosts join while an upgrade waits in the inventory, or is unfinished."""
        if not self.control_planes:
            return ""
        recorded = self.api.versions.get("recorded")
        if not recorded or recorded == str(self.wanted.version):
            return ""
        return f" -e cluster_kubernetes_version={recorded}"

    def repair_of(self, name: str) -> str:
        """Return the command that repairs a node or a member. recover.yml removes unlisted ones only by name."""
        hosts = self.wanted.control_plane | self.wanted.workers | self.wanted.etcd
        is_listed = name in (CLUSTER, *self._hosts_by_node, *map(self.wanted.node_name, hosts - self.seen.keys()))
        return f"recover.yml{self.version_option}{'' if is_listed else f' -e recover_forget={name}'}"

    def join_of(self, host: str) -> str:
        """Return the command that makes a host a node. site.yml refuses two versions, and former nodes."""
        observation = self.answered[host]
        is_new = (
            UPGRADE not in self.unfinished and not observation.etcd.data and observation.node_name not in self.api.nodes
        )
        return f"{'site.yml' if is_new else 'recover.yml -e recover_apply=true'}{self.version_option}"

    def is_empty(self, host: str) -> bool:
        """Return whether the host lacks the cluster's files, as after a reset or a new installation."""
        return bool(self.api.ca) and not self.answered[host].ca

    def zones_of(self, host: str) -> tuple[str, ...]:
        """Return the zone of the host's node, then the inventory's if it differs. Etcd hosts have only the latter."""
        name = self.answered[host].node_name if host in self.answered else self.wanted.node_name(host)
        node = self.api.nodes.get(name, {}) if self.control_planes else {}
        inventory_zone = self.wanted.details.nodes.get(host, {}).get("labels", {}).get(constants.ZONE)
        return tuple(dict.fromkeys(str(zone) for zone in (node.get("zone"), inventory_zone) if zone))

    def host_of(self, node: str) -> str:
        """Return the inventory name for the name of a node or an etcd member."""
        return self._hosts_by_node.get(node, node)


@dataclass(frozen=True)
class Check:
    """One health check. Calling it returns at least one finding.

    Attributes:
        code: the code of the finding that is reported if ``function`` yields nothing, or cannot judge.
        subject: the subject of that finding.
        good: the healthy state in words. A pass has it as ``found``, and an unknown result as ``expected``.
        function: yields a finding for each fault. It raises ``NotObserved`` if it lacks its input.
    """

    code: str
    subject: str
    good: str
    function: Callable[[State], Iterable[Finding]]

    def __call__(self, state: State) -> list[Finding]:
        try:
            findings = [*self.function(state)]
            if not findings and not state.answered:
                raise NotObserved("no host that answers")
        except (NotObserved, yaml.YAMLError) as error:
            reason = str(error) if isinstance(error, NotObserved) else "a damaged configuration"
            return [Finding(UNKNOWN, Problem(CLUSTER, self.subject, reason, self.good, NOT_CHECKED, self.code))]
        good = self.good if len(state.answered) == len(state.seen) else f"{self.good}, as far as hosts answer"
        return findings or [Finding(PASS, Problem(CLUSTER, self.subject, good, "", "", self.code))]


def check(code: str, subject: str, good: str) -> Callable[[Callable[[State], Iterable[Finding]]], Check]:
    """Return a decorator that turns a function into a ``Check``. It runs once ``checks.py`` lists it.

    Example::

        @check("CordonedNode", "nodes", "none that is cordoned")
        def cordons(state: State) -> Iterator[Finding]:
            for name in state.cluster.cordoned:
                found, expected, action = "a cordoned node", "a schedulable one", f"Run `kubectl uncordon {name}`."
                yield Finding(WARN, Problem(state.host_of(name), "node", found, expected, action, "CordonedNode"))

    A problem is printed as "HOST: SUBJECT: found FOUND, expected EXPECTED [CODE]. ACTION".
    """
    return lambda function: Check(code, subject, good, function)
