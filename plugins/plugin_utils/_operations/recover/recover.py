# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The problems of a cluster, and the actions of a repair or of a restore in place. ``triage`` chooses between them.

Pure functions. The repair removes dead members and nodes. Then site.yml joins the hosts that answer. A host is dead
only if neither it nor its etcd member answers, and its node is not Ready.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import (
    ETCD_MANIFEST,
    KUBELET_CERTIFICATE,
    POD_MANIFESTS,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, report, some
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member, hexadecimal, quorum
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._frame.plan import Step
from ..._health import capacity, formats, liveness, restarts
from ..._health import checks as health
from ..._health.finding import State, as_record
from ..._input.wanted import Wanted
from ..._state import conflicts, etcd_views, split_brain
from ..._state.findings import FAIL, UNKNOWN, Finding
from ..._state.observation import EtcdLook, Observation
from ..._state.unfinished import CA_ROTATION
from ..._subjects.control_plane import etcd_hosts
from ..site import build, site
from . import repairs

# Kinds of problems; see docs/operations/recover.md.
DEAD = "dead"
REINSTALLED = "reinstalled"
INTERRUPTED_JOIN = "interrupted join"
DATA_LOST = "data lost"
OTHER_DATA = "other data"
REMOVED_BEFORE = "removed before"
NOT_IN_INVENTORY = "not in the inventory"
UNREACHABLE = "unreachable"
UNHEALTHY = "unhealthy"
LOAD_BALANCER = "load balancer"
QUORUM_LOST = "quorum lost"
UNUSED_SNAPSHOT = "no restore needed"
INTERRUPTED_RESTORE = "interrupted restore"
EARLIER_STATE = "earlier state"
LOST_CERTIFICATE = "lost certificate"
LOST_CONFIG_MAP = "lost ConfigMap"
LOST_LABEL = "lost label"
STALE_POD_RANGE = "stale pod range"
STALE_POD_ADDRESS = "stale pod address"
STOPS_ROTATION = "stops the CA rotation"
CHANGED = "changed settings"

# Kinds of actions.
SNAPSHOT = "take snapshot"
REMOVE_MEMBER = "remove member"
DELETE_NODE = "delete node"
WIPE = "rename data"
RESTORE = "restore etcd"
REJOIN = "rename data and join again"
CLEAR = "move aside and join again"
START = "start API server"
STOP = "stop API server"
END_HUNG = "end hung API server"
RENEW = "renew kubelet certificate"
RENUMBER = "renumber pods"
RESTART_PODS = "restart pods"
UPLOAD = "create ConfigMap"
BUILD = "run site.yml"

# For each kind, its description, and the group by which its play in playbooks/_recover selects the host.
_WORK = {
    SNAPSHOT: ("take a snapshot of etcd on {on}", "recover_members"),
    REMOVE_MEMBER: ("remove the etcd member {title}", "recover_members"),
    DELETE_NODE: ("delete the node {title}", "recover_nodes"),
    WIPE: ("stop etcd on {on}, and rename its data", "recover_wipe"),
    RESTORE: ("restore etcd on {on} from {title}", "recover_restore"),
    REJOIN: ("rename the data of etcd on {on}, so that it joins again", "recover_rejoin"),
    CLEAR: ("move kubeadm's files and etcd's data aside on {on}, so that it joins again", "recover_returned"),
    STOP: ("stop the API server on {on}, because {title}", "recover_stop_api_server"),
    END_HUNG: ("end the API server on {on} if it hangs without etcd and the kubelet", "recover_hung_api_server"),
    RENEW: ("give the kubelet of {on} a new certificate", "recover_kubelet_certificate"),
    RENUMBER: ("restart the pods of {on} with addresses from its present range", "recover_pod_range"),
    RESTART_PODS: ("restart {title} on {on} with reserved addresses", "recover_pod_addresses"),
    UPLOAD: ("create the ConfigMap {title} from the inventory", "recover_config_maps"),
    START: ("start the API server on {on}", "recover_start_api_server"),
    BUILD: ("run site.yml", ""),
}

_SNAPSHOT_OPTIONS = (
    "-e recover_snapshot=FILE -e recover_private_key=FILE. For a local backup, -e recover_snapshot=latest is enough."
)
_LEFT_OUT = "The run leaves it out. For other playbooks, add it to the group cluster_dead."

FROM_DATA = "data"
FROM_SNAPSHOT = "snapshot"


@dataclass(frozen=True)
class Ask:
    """The user's options.

    Attributes:
        forget: dead members and nodes to remove, although the inventory does not have them.
        confirm: ID of the cluster, to restore it without a quorum. With a quorum, see ``go_back``.
        snapshot: restore from a snapshot, and not from the data of a member.
        private_key: the snapshot is encrypted. Otherwise it is on the host that restores etcd.
        survivor: the host on which to restore etcd; empty for the one with the latest data.
        names: node names from the inventory, by host.
        silence: why a host did not answer, by host.
        rebuilds: the package ``restore`` plans the restore. Otherwise, etcd is restored in place.
    """

    forget: frozenset[str] = frozenset()
    confirm: str = ""
    snapshot: bool = False
    private_key: bool = False
    survivor: str = ""
    names: Mapping[str, str] = field(default_factory=dict)
    silence: Mapping[str, str] = field(default_factory=dict)
    rebuilds: bool = False


@dataclass(frozen=True, order=True)
class Case:
    """A problem of the cluster.

    Attributes:
        kind: one of the kinds above.
        subject: the host, member or node.
        evidence: what shows the problem.
        remedy: what this run does about it, or what a person has to do.
        repaired: this run repairs it.
    """

    kind: str
    subject: str
    evidence: str
    remedy: str
    repaired: bool = True

    def __str__(self) -> str:
        return f"{self.subject}: {self.kind}: {self.evidence}. {self.remedy}"


@dataclass(frozen=True)
class Action:
    """A step of the repair.

    Attributes:
        kind: one of the kinds above.
        subject: ID of the member, name of the node, or the host.
        title: the subject in messages.
        on: the host that does it.
    """

    kind: str
    subject: str
    title: str
    on: str

    def __str__(self) -> str:
        return _WORK[self.kind][0].format(on=self.on, title=self.title)

    @property
    def step(self) -> Step:
        """The action in the plan. Nobody approves the snapshot, and site.yml has its own steps."""
        description = "" if self.kind == BUILD else str(self)
        hosts = [self.on] if self.on else []
        if self.kind == SNAPSHOT:
            return Step(description, hosts, _WORK[self.kind][1], is_routine=True)
        return Step(description, hosts, _WORK[self.kind][1], subject=self._approved_subject, rebuilds=True)

    @property
    def _approved_subject(self) -> str:
        if self.kind == RESTORE:
            return CLUSTER
        first_word = self.title.partition(" ")[0]
        if self.subject == self.on and first_word != CLUSTER:
            return self.on
        return first_word


@dataclass(frozen=True)
class Survivor:
    """A host with data of an etcd cluster that has lost its quorum.

    Attributes:
        index: the last committed entry in the raft log of its member; 0 if the member does not run.
        answers: the member runs, without a leader.
    """

    host: str
    member_id: str
    index: int
    answers: bool
    data_dir: str

    def __str__(self) -> str:
        index = str(self.index) if self.index else "unknown, because the member does not answer"
        member = hexadecimal(self.member_id) or "with an unknown ID"
        return f"{self.host}: member {member}, raft index {index}, data in {self.data_dir}"


@dataclass
class Recovery:
    """The diagnosis, and the plan of the repair.

    Attributes:
        cases: problems of the cluster.
        actions: in their order; the last one is always ``BUILD``.
        skipped_hosts: hosts that the run does not contact again.
        api_host: the control plane whose API server has the list of nodes.
        etcd_host: the host whose etcd member has the list of members.
        ca: public key hash of the cluster's CA.
        endpoints: client URLs of the members that stay.
        survivors: hosts with data, if the quorum is lost.
        restores: the one of them that restores etcd.
        refusals: errors. With an error, the run changes nothing.
        warnings: problems that do not stop the run.
        after: the plan of site.yml after the repair; None if it depends on the restored cluster.
        kept: hosts on which site.yml has nothing to prepare.
        findings: of the health report, without those that passed.
        small: the repairs that do not change etcd's members.
    """

    cases: list[Case] = field(default_factory=list)
    actions: list[Action] = field(default_factory=list)
    skipped_hosts: set[str] = field(default_factory=set)
    api_host: str | None = None
    etcd_host: str | None = None
    ca: str | None = None
    endpoints: list[str] = field(default_factory=list)
    survivors: list[Survivor] = field(default_factory=list)
    restores: str | None = None
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)
    after: build.Plan | None = None
    kept: set[str] = field(default_factory=set)
    findings: list[Finding] = field(default_factory=list)
    small: repairs.Repairs = field(default_factory=repairs.Repairs)

    @property
    def cluster_id(self) -> str:
        return pki.cluster_id(self.ca)

    def subjects(self, kind: str) -> list[str]:
        """The subjects of all actions of a kind, in their order."""
        return [action.subject for action in self.actions if action.kind == kind]


@dataclass
class Examination:
    """The input of a diagnosis, and its intermediate results.

    Attributes:
        made: the result.
        lone_members: see ``conflicts.lone_members``.
        outvoted: see ``etcd_views.outvoted_hosts``.
        nodes: the cluster's nodes by name.
        members: the etcd members.
        leaving: members to remove, by ID.
        nodes_out: names of nodes to delete.
        wiped: hosts on which the data of etcd has to be renamed.
    """

    wanted: Wanted
    seen: Mapping[str, Observation | None]
    ask: Ask
    made: Recovery
    lone_members: set[str] = field(default_factory=set)
    outvoted: set[str] = field(default_factory=set)
    nodes: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    members: tuple[Member, ...] = ()
    leaving: dict[str, Member] = field(default_factory=dict)
    nodes_out: set[str] = field(default_factory=set)
    wiped: set[str] = field(default_factory=set)

    @property
    def confirmed(self) -> bool:
        """Whether the user has given the cluster's ID. The confirmation of ``go_back`` begins with it."""
        return bool(self.ask.confirm) and self.ask.confirm.partition("-")[0] == self.made.cluster_id

    def name(self, host: str) -> str:
        look = self.seen.get(host)
        return look.node_name if look else self.ask.names.get(host) or host.lower()

    def node(self, host: str) -> Mapping[str, Any] | None:
        return self.nodes.get(self.name(host))

    def member(self, host: str) -> Member | None:
        """The etcd member of a host."""
        if host not in member_hosts(self.wanted):
            return None
        look = self.seen.get(host)
        node = self.node(host)
        address = (look and look.address) or self.wanted.addresses.get(host) or (node and node["address"])
        port = self.wanted.etcd_of(host).peer_port
        urls = [membership.peer_url(address, port)] if address else []
        return membership.find(self.members, name=self.name(host), peer_urls=urls)

    def report(self, kind: str, subject: str, evidence: str, remedy: str, *, repaired: bool = True) -> None:
        self.made.cases.append(Case(kind, subject, evidence, remedy, repaired))

    def remove(self, member: Member | None) -> None:
        if member:
            self.leaving[member.id] = member


def member_hosts(wanted: Wanted) -> frozenset[str]:
    """The hosts of the inventory that have an etcd member."""
    return wanted.etcd if wanted.external_etcd else wanted.control_plane


def repair(
    diagnosis: Examination, looked_for_seconds: float, expired: Sequence[Problem], expiring: Sequence[Problem]
) -> None:
    """The API answers: find the problems of each host, and plan their repair."""
    wanted = diagnosis.wanted
    for host in sorted(wanted.control_plane | wanted.workers | wanted.etcd):
        look = diagnosis.seen.get(host)
        if look is None:
            _check_silent(diagnosis, host)
        elif _is_empty(wanted, host, look):
            _check_empty(diagnosis, host, look)
        elif host in member_hosts(wanted):
            _check_member(diagnosis, host, look)
    _check_load_balancers(diagnosis)
    _check_unlisted(diagnosis)
    if diagnosis.ask.snapshot:
        _report_unused_snapshot(diagnosis)
    _report_small_repairs(diagnosis)
    _plan_actions(diagnosis)
    _plan_build(diagnosis, looked_for_seconds, expired, expiring)


def _report_unused_snapshot(diagnosis: Examination) -> None:
    made, remedy = diagnosis.made, "The run does not restore the snapshot."
    if live_member := diagnosis.seen.get(made.etcd_host or ""):
        remedy += (
            " To go back to it, and to lose all later changes, add -e recover_apply=true "
            f"-e recover_confirm={split_brain.confirmation(made.cluster_id, live_member)}."
        )
    diagnosis.report(UNUSED_SNAPSHOT, "etcd", "etcd has a quorum and its data", remedy, repaired=False)


def check_ca_rotation(diagnosis: Examination) -> None:
    """certificates.yml needs all nodes, and no control plane can join until it has finished."""
    state = State(diagnosis.wanted, diagnosis.seen)
    for name, node in state.api.nodes.items() if state.control_planes and CA_ROTATION in state.unfinished else ():
        host = state.host_of(name)
        if not node["ready"] and (host not in state.answered or state.is_empty(host)):
            remedy = f"If it does not return with its files, run remove_node.yml -e remove_node_name={name}."
            diagnosis.report(STOPS_ROTATION, name, "node not Ready", remedy, repaired=False)


def resume_restore(diagnosis: Examination) -> bool:
    """Continue after an interrupted restore: etcd runs, but the manifests of API servers are still moved away."""
    made, wanted = diagnosis.made, diagnosis.wanted
    source = diagnosis.seen[made.etcd_host] if made.etcd_host else None
    voters = {member.name for member in membership.voters(source.members)} if source else set()
    stopped = sorted(
        host
        for host in wanted.control_plane
        if (look := diagnosis.seen.get(host))
        and look.has_run
        and POD_MANIFESTS[0] not in look.files
        and (wanted.external_etcd or look.node_name in voters)
    )
    if not voters or not stopped:
        return False
    for host in stopped:
        evidence = f"etcd has a quorum, but {POD_MANIFESTS[0]} is missing"
        diagnosis.report(INTERRUPTED_RESTORE, host, evidence, "The run starts the API server.")
    made.skipped_hosts |= {host for host in diagnosis.seen if diagnosis.seen[host] is None}
    made.actions += [Action(START, host, host, host) for host in stopped] + [Action(BUILD, "", "", "")]
    return True


def no_api_server(diagnosis: Examination) -> Problem:
    """Without an API server, the state of the nodes is unknown."""
    looks = diagnosis.seen.items()
    with_cluster = [host for host, look in looks if look and (look.ca or look.has_run or look.etcd.data)]
    silent = sorted(host for host in diagnosis.wanted.control_plane if diagnosis.seen.get(host) is None)
    if not with_cluster and not silent:
        return Problem(
            host=CLUSTER,
            subject="hosts",
            found="no cluster",
            expected="a cluster to recover",
            action="Run site.yml to create one. To restore one, set recover_snapshot and recover_private_key.",
            code="NoCluster",
        )
    details = [f"{', '.join(silent)} unreachable"] if silent else []
    details += [f"etcd has a quorum (seen from {diagnosis.made.etcd_host})"] if diagnosis.made.etcd_host else []
    action = (
        "see the kubelet and the containers of kube-apiserver on the control planes: `crictl ps -a`, `crictl logs`."
    )
    return Problem(
        host=CLUSTER,
        subject="API servers",
        found="; ".join(["no answer", *details]),
        expected="an answer on a control plane",
        action=f"{build.WAIT} {action}" if diagnosis.made.etcd_host else action[0].upper() + action[1:],
        code="NoAPIServer",
    )


# Hosts.


def _check_silent(diagnosis: Examination, host: str) -> None:
    """A host that does not answer over SSH. It is dead only if its member and its node do not answer either."""
    wanted, made = diagnosis.wanted, diagnosis.made
    made.skipped_hosts.add(host)
    member, node, name = diagnosis.member(host), diagnosis.node(host), diagnosis.name(host)
    details = [_silence(diagnosis, host)]
    if host in member_hosts(wanted):
        details.append(_state_of_member(member))
    if host in wanted.control_plane | wanted.workers:
        details.append(_state_of_node(node))
    evidence = ", ".join(details)
    if member and member.healthy or node and node["ready"]:
        remedy = "It is not dead. The run leaves it out."
        if node and node["ready"] and member and not member.healthy:
            remedy += " A node stays Ready for up to 50 s after its host has failed: if it has just failed, run again."
        diagnosis.report(UNREACHABLE, host, evidence, remedy, repaired=False)
        return
    if host in wanted.workers and name not in diagnosis.ask.forget:
        remedy = _LEFT_OUT
        if node:
            remedy += f" To delete its node, add -e recover_forget={name}, or run remove_node.yml."
        diagnosis.report(DEAD, host, evidence, remedy, repaired=False)
        return
    diagnosis.remove(member)
    if node is not None:
        diagnosis.nodes_out.add(name)
    removed = [*(["member"] if member else []), *(["node"] if node is not None else [])]
    remedy = _LEFT_OUT
    if removed:
        remedy = f"If you can switch it on, do that. Otherwise, the repair removes its {' and '.join(removed)}."
    diagnosis.report(DEAD, host, evidence, remedy, repaired=bool(removed))


def _silence(diagnosis: Examination, host: str) -> str:
    why = diagnosis.ask.silence.get(host)
    return "no answer over SSH" + (f" ({why})" if why else "")


def _state_of_member(member: Member | None) -> str:
    if member is None:
        return "no etcd member"
    if not member.started:
        return f"etcd member {hexadecimal(member.id)} has never started"
    state = "is healthy" if member.healthy else "does not answer"
    return f"etcd member {membership.title(member)} ({hexadecimal(member.id)}) {state}"


def _state_of_node(node: Mapping[str, Any] | None) -> str:
    return "no node" if node is None else "node Ready" if node["ready"] else "node not Ready"


def _is_empty(wanted: Wanted, host: str, look: Observation) -> bool:
    """Whether a host has no files of a cluster, except certificates from an interrupted run."""
    if host in wanted.etcd:
        return not etcd_hosts.has_begun(look)
    shared = pki.preinstalled(external_etcd=wanted.external_etcd) if host in wanted.control_plane else frozenset()
    return look.files <= shared


def _check_empty(diagnosis: Examination, host: str, look: Observation) -> None:
    """An empty host is new, or it was reinstalled with the name of an existing member or node."""
    member, node = diagnosis.member(host), diagnosis.node(host)
    # A restore keeps the node for its host, with its subnet and its labels.
    if member is None and (node is None or (look.is_reused and not node["ready"])):
        return
    details = ["no files of a cluster"]
    details += [_state_of_member(member)] if member else []
    details += [_state_of_node(node)] if node else []
    evidence = ", ".join(details)
    elsewhere = node is not None and node["ready"] and node["address"] not in (None, look.address)
    if member and member.healthy or elsewhere:
        action = "Another machine has this name: rename one of them, or remove this host from the inventory."
        subject = f"node name {look.node_name}"
        diagnosis.made.refusals.append(Problem(host, subject, evidence, "an unused name", action, "NodeNameInUse"))
        return
    diagnosis.remove(member)
    if node is not None:
        diagnosis.nodes_out.add(diagnosis.name(host))
    diagnosis.report(REINSTALLED, host, evidence, "The run removes the old member and node, and the host joins.")


def _check_member(diagnosis: Examination, host: str, look: Observation) -> None:
    """A host that answers, and has to have an etcd member."""
    member, own = diagnosis.member(host), look.etcd
    renames = "The run renames its data, and it joins again."
    if member is None:
        if own.data:
            diagnosis.wiped.add(host)
            diagnosis.report(REMOVED_BEFORE, host, f"{_data_of(own)}, which was removed from the cluster", renames)
    elif own.data and own.member_id not in ("", member.id) and not member.healthy:
        diagnosis.wiped.add(host)
        diagnosis.remove(member)
        evidence = f"{_data_of(own)}, but the host's member is {hexadecimal(member.id)}"
        diagnosis.report(REMOVED_BEFORE, host, evidence, renames)
    elif not member.started or member.learner:
        evidence = f"{_state_of_member(member)} and is a learner" if member.learner else _state_of_member(member)
        remedy = "site.yml completes the join."
        if own.data and not member.healthy:
            diagnosis.wiped.add(host)
            diagnosis.remove(member)
            remedy = "The run removes this member, and the host joins again. No data is lost, because it was no voter."
        diagnosis.report(INTERRUPTED_JOIN, host, evidence, remedy)
    elif host in diagnosis.outvoted and host not in diagnosis.lone_members:
        _replace_outvoted(diagnosis, host)
    elif _has_lost_data(diagnosis, host, look):
        diagnosis.remove(member)
        if own.data or ETCD_MANIFEST in look.files:
            diagnosis.wiped.add(host)
        evidence = f"{_state_of_member(member)}, {_remaining_data(own)}"
        diagnosis.report(DATA_LOST, host, evidence, "The run removes this member, and the host joins again.")
    elif not member.healthy:
        evidence = f"{_state_of_member(member)}, but the host has its data"
        remedy = "See the log of its container (`crictl ps -a --name etcd`, `crictl logs`), the disk and the clock."
        diagnosis.report(UNHEALTHY, host, evidence, remedy, repaired=False)


def _replace_outvoted(diagnosis: Examination, host: str) -> None:
    diagnosis.remove(diagnosis.member(host))
    diagnosis.wiped.add(host)
    looks = {name: look for name, look in diagnosis.seen.items() if look}
    problem = next(one for one in etcd_views.differing_data(looks) if one.host == host)
    evidence = f"its etcd member has {problem.found}, and not {problem.expected}"
    diagnosis.report(
        OTHER_DATA, host, evidence, "The run removes this member, keeps its data, and the host joins again."
    )


def replace_external_members(diagnosis: Examination, members: Sequence[Member]) -> None:
    """Replace outvoted members on etcd hosts. Each API server has used them, so that none can show the cluster."""
    made, wanted, seen = diagnosis.made, diagnosis.wanted, diagnosis.seen
    diagnosis.members = tuple(members)
    made.skipped_hosts |= {host for host, look in seen.items() if look is None}
    for host in sorted(wanted.etcd):
        if host in diagnosis.outvoted:
            _replace_outvoted(diagnosis, host)
        elif look := seen.get(host):
            _check_member(diagnosis, host, look)
        else:
            _check_silent(diagnosis, host)
    _plan_actions(diagnosis)
    serving = sorted(host for host in wanted.control_plane if (look := seen.get(host)) and look.has_run)
    made.actions[:0] = [Action(STOP, host, "its cache has objects of that member", host) for host in serving]
    made.actions[-1:-1] = [Action(START, host, host, host) for host in serving]


def _data_of(own: EtcdLook) -> str:
    return f"data of the etcd member {hexadecimal(own.member_id) or 'with an unknown ID'}"


def _has_lost_data(diagnosis: Examination, host: str, look: Observation) -> bool:
    own = look.etcd
    if own.answers:
        return host in diagnosis.lone_members
    return own.lacks_data(len(membership.voters(diagnosis.members)))


def _remaining_data(own: EtcdLook) -> str:
    if own.answers or own.began_alone:
        return "its data is a new cluster without the other members"
    if own.damaged and own.formed:
        return "its log says that its data is damaged"
    if own.log_cut and own.formed and not own.without_log:
        return "its raft log is shorter than before"
    return "its data is not from this cluster" if own.data else "its data is missing"


def _check_load_balancers(diagnosis: Examination) -> None:
    """Load balancers that do not answer, or that have servers which do not exist."""
    wanted, seen, made = diagnosis.wanted, diagnosis.seen, diagnosis.made
    for host in sorted(wanted.load_balancers - wanted.control_plane - wanted.workers - wanted.etcd):
        if seen.get(host) is None:
            made.skipped_hosts.add(host)
            diagnosis.report(UNREACHABLE, host, _silence(diagnosis, host), "The run leaves it out.", repaired=False)
    nodes = diagnosis.nodes
    dead = {str(node["address"]) for name in diagnosis.nodes_out if (node := nodes.get(name)) and node["address"]}
    dead -= {look.address for look in seen.values() if look}  # of reinstalled hosts
    known = {look.address for host, look in seen.items() if look and host in wanted.control_plane}
    known |= {str(node["address"]) for node in nodes.values() if node["control_plane"]}
    known |= {wanted.addresses[host] for host in (wanted.control_plane - made.skipped_hosts) & wanted.addresses.keys()}
    for host in sorted(wanted.load_balancers):
        look = seen.get(host)
        wrong = sorted(set(look.back_ends) & dead | set(look.back_ends) - known) if look else []
        if wrong:
            evidence = f"HAProxy has servers that are dead or removed: {', '.join(wrong)}"
            diagnosis.report(
                LOAD_BALANCER, host, evidence, "The repair removes them. Until then, HAProxy does not use them."
            )


# Members and nodes outside of the inventory.


def _check_unlisted(diagnosis: Examination) -> None:
    wanted, forget = diagnosis.wanted, diagnosis.ask.forget
    own = {member.id for host in member_hosts(wanted) if (member := diagnosis.member(host))}
    for member in sorted(diagnosis.members, key=lambda one: one.id):
        if member.id in own:
            continue
        is_named = bool({member.name, hexadecimal(member.id), member.id} & forget)
        evidence = f"{_state_of_member(member)}, at {', '.join(member.peer_urls)}"
        title = f"etcd member {membership.title(member)}"
        if not member.healthy and (not member.started or member.learner):
            diagnosis.remove(member)
            diagnosis.report(INTERRUPTED_JOIN, title, evidence, "The run removes it. It has never been a voter.")
        elif member.healthy and is_named:
            diagnosis.made.refusals.append(_alive(title))
        elif is_named:
            diagnosis.remove(member)
            diagnosis.report(NOT_IN_INVENTORY, title, evidence, "The run removes it, because recover_forget has it.")
        else:
            remedy = _how_to_forget(wanted, membership.title(member), alive=member.healthy)
            diagnosis.report(NOT_IN_INVENTORY, title, evidence, remedy, repaired=False)
    names = {diagnosis.name(host) for host in wanted.control_plane | wanted.workers}
    for name, node in sorted(diagnosis.nodes.items()):
        title, evidence = f"node {name}", "Ready" if node["ready"] else "not Ready"
        if name in forget and node["ready"]:
            diagnosis.made.refusals.append(_alive(title))
        if name in names or ("pool" in node and node["ready"]):
            continue
        if name in forget and not node["ready"]:
            diagnosis.nodes_out.add(name)
            diagnosis.report(NOT_IN_INVENTORY, title, evidence, "The run deletes it, because recover_forget has it.")
        else:
            remedy = _how_to_forget(wanted, name, alive=node["ready"])
            if "pool" in node:
                remedy = f"It belongs to a pool. If its machine is gone, remove it with -e recover_forget={name}."
            diagnosis.report(NOT_IN_INVENTORY, title, evidence, remedy, repaired=False)


def _how_to_forget(wanted: Wanted, name: str, *, alive: bool) -> str:
    if wanted.details.dead and not alive:
        forget = f"If its host does not return, remove it with -e recover_forget={name}."
        return f"{forget} To replace its host, take that out of the group cluster_dead."
    return "Add its host to the inventory" + ("." if alive else f", or remove it with -e recover_forget={name}.")


def _alive(title: str) -> Problem:
    action = "To remove it, run remove_node.yml."
    return Problem(
        CLUSTER, "recover_forget", f"{title}, which is alive", "dead members and nodes", action, "StillAlive"
    )


def check_machines(diagnosis: Examination, looked_for_seconds: float, others: Sequence[Problem] = ()) -> None:
    """Faulty clocks, disks and certificates, and other problems of hosts."""
    state = State(diagnosis.wanted, diagnosis.seen, looked_for_seconds)
    found = health.run(state, [liveness.settings, restarts.keys, capacity.disks_clocks_and_reboots])
    for problem in sorted({*others, *(one.problem for one in found if one.status == FAIL)}):
        evidence = f"{problem.subject}: found {problem.found}, expected {problem.expected}"
        diagnosis.report(UNHEALTHY, problem.host, evidence, problem.action, repaired=False)


def _report_small_repairs(diagnosis: Examination) -> None:
    small = diagnosis.made.small
    for host in small.kubelets:
        evidence = f"{KUBELET_CERTIFICATE} is missing or has expired"
        diagnosis.report(LOST_CERTIFICATE, host, evidence, "The run gives the kubelet a new one.")
    for host, pod_range in small.pod_ranges.items():
        evidence = f"its Node object has {pod_range}, and its bridge has another range"
        diagnosis.report(STALE_POD_RANGE, host, evidence, "The run restarts its pods with new addresses.")
    for host, names in small.stale_pods.items():
        evidence = f"the pod network has not reserved the addresses of {some(names)}"
        diagnosis.report(STALE_POD_ADDRESS, host, evidence, "The run restarts these pods at its end, one at a time.")
    for name in small.config_maps.values():
        diagnosis.report(LOST_CONFIG_MAP, CLUSTER, f"{name} is missing", "The run creates it from the inventory.")
    for one in small.obstacles:
        evidence = f"{one.subject}: found {one.found}, expected {one.expected}"
        diagnosis.report(LOST_CONFIG_MAP, CLUSTER, evidence, one.action, repaired=False)
    for host, names in small.hosts.items():
        if host not in small.kubelets or names != ["kubelet.service"]:  # it cannot run without its certificate
            diagnosis.report(CHANGED, host, f"{some(names)}, since the last run", "site.yml sets them again.")
    for host in sorted({*small.labels} - {case.subject for case in diagnosis.made.cases if case.kind != CHANGED}):
        diagnosis.report(
            LOST_LABEL, host, "its node is not marked as a control plane", "site.yml sets label and taint."
        )


# The repair.


def _plan_actions(diagnosis: Examination) -> None:
    """Remove members one at a time, and before new ones join.

    First, stop API servers whose etcd member is a cluster of its own: clients would use its data.
    """
    made = diagnosis.made
    # Voters that have never started come first, because they count for the quorum.
    leaving = sorted(diagnosis.leaving.values(), key=lambda one: (one.learner, one.started, one.name, one.id))
    left: Sequence[Member] = diagnosis.members
    for member in leaving:
        change = membership.Remove(member)
        problem = membership.problem(change, left, membership.title(member), least_voters=1)
        if problem:
            made.refusals.append(problem)
            break
        left = membership.after([change], left)
    etcd_host, api_host = made.etcd_host or "", made.api_host or ""
    serving = sorted(diagnosis.wiped & diagnosis.wanted.control_plane)
    made.actions += [Action(STOP, host, "its etcd member lacks the cluster's data", host) for host in serving]
    if etcd_host and (leaving or diagnosis.nodes_out or diagnosis.wiped):
        made.actions.append(Action(SNAPSHOT, etcd_host, etcd_host, etcd_host))
    for member in leaving:
        title = f"{membership.title(member)} ({hexadecimal(member.id)})" if member.name else hexadecimal(member.id)
        made.actions.append(Action(REMOVE_MEMBER, member.id, title, etcd_host))
    made.actions += [Action(WIPE, host, host, host) for host in sorted(diagnosis.wiped)]
    made.actions += [Action(DELETE_NODE, name, name, api_host) for name in sorted(diagnosis.nodes_out)]
    made.actions += [Action(END_HUNG, host, host, host) for host in made.small.hung if host not in diagnosis.wiped]
    made.actions += [Action(RENEW, host, host, host) for host in made.small.kubelets]
    made.actions += [Action(RENUMBER, host, host, host) for host in made.small.pod_ranges]
    made.actions += [Action(RESTART_PODS, host, some(names), host) for host, names in made.small.stale_pods.items()]
    made.actions += [Action(UPLOAD, phase, name, api_host) for phase, name in made.small.config_maps.items()]
    made.endpoints = sorted({url for member in left if member.healthy for url in member.client_urls})
    made.actions.append(Action(BUILD, "", "", ""))


def _plan_build(
    diagnosis: Examination, looked_for_seconds: float, expired: Sequence[Problem], expiring: Sequence[Problem]
) -> None:
    """Plan site.yml for the state after the repair, to report its errors before anything changes."""
    made, dead = diagnosis.made, frozenset(diagnosis.made.skipped_hosts)
    groups = ("control_plane", "workers", "load_balancers", "etcd", "scope")
    wanted = replace(diagnosis.wanted, **{group: getattr(diagnosis.wanted, group) - dead for group in groups})
    dead_names = wanted.details.dead | {*map(diagnosis.name, dead)}
    wanted = replace(wanted, details=replace(wanted.details, recovers=True, dead=dead_names))
    seen = {host: _repaired(diagnosis, host, look) for host, look in diagnosis.seen.items() if host not in dead}
    made.after = site.make(wanted, seen, looked_for_seconds, expired=expired, expiring=expiring)
    # That plan has no dead hosts, so it would advise to remove their nodes. The diagnosis names unlisted nodes itself.
    made.after.warnings = [one for one in made.after.warnings if (one.subject, one.code) != ("nodes", "NotInInventory")]
    if version := State(wanted, seen).version_option:
        # site.yml would advise upgrade.yml, which needs this repair first.
        action = f"Repair the cluster with{version}, then run upgrade.yml."
        made.after.refusals = [
            replace(one, action=action) if "upgrade.yml" in one.action else one for one in made.after.refusals
        ]
    lost_config_maps = [one for one in made.after.refusals if one.code == "MissingConfigMap"]
    if lost_config_maps and made.small.obstacles:
        # site.yml would advise this repair, which has already found why it cannot create them.
        made.after.refusals = [one for one in made.after.refusals if one not in lost_config_maps] + made.small.obstacles
    made.refusals += made.after.refusals
    made.warnings += made.after.warnings
    prepared = made.after.steps.keys() & (wanted.control_plane | wanted.workers | wanted.etcd)
    joining = {host for host in prepared if made.after.steps[host].action != phases.NOTHING}
    if all(_has_old_address(diagnosis, host) for host in joining):
        made.kept = prepared - joining - made.small.hosts.keys()


def _has_old_address(diagnosis: Examination, host: str) -> bool:
    """Whether a host has the address of its old node or member, which the other hosts already use."""
    look, node, member = diagnosis.seen.get(host), diagnosis.node(host), diagnosis.member(host)
    if look is None:
        return False
    if host in diagnosis.wanted.etcd:
        own = membership.peer_url(look.address, diagnosis.wanted.etcd_of(host).peer_port)
        return member is not None and own in member.peer_urls
    return node is not None and node["address"] == look.address


def _repaired(diagnosis: Examination, host: str, look: Observation | None) -> Observation | None:
    """The state of a host after the repair."""
    if look is None:
        return None
    look = diagnosis.made.small.applied(host, look)
    if host in diagnosis.wiped:
        stopped = {ETCD_MANIFEST, POD_MANIFESTS[0]}
        kept = frozenset(path for path in look.files if path not in stopped and not path.endswith("/member"))
        # The kubelet of an etcd host keeps running, and uses its ports.
        etcd = EtcdLook(service_manager=look.etcd.service_manager)
        return replace(look, files=kept, etcd=etcd, members=(), api_answers=False, nodes={})
    external = look.external_etcd and replace(look.external_etcd, examined=())
    return replace(
        look,
        external_etcd=external,
        members=tuple(member for member in look.members if member.id not in diagnosis.leaving),
        nodes={name: node for name, node in look.nodes.items() if name not in diagnosis.nodes_out},
    )


# Back to a snapshot, with a quorum.


def go_back(diagnosis: Examination, members: Sequence[Member], expired: Sequence[Problem]) -> None:
    """Save the present state, shrink etcd to one member with a quorum at each step, and restore the snapshot there."""
    made, wanted, seen = diagnosis.made, diagnosis.wanted, diagnosis.seen
    diagnosis.members, first = tuple(members), diagnosis.ask.survivor or made.etcd_host or ""
    made.small = repairs.Repairs()
    made.refusals += expired
    remedy = "The run saves the present state, and restores the snapshot. All changes since the snapshot are lost."
    diagnosis.report(EARLIER_STATE, "etcd", "recover_confirm asks for the state of the snapshot", remedy)
    # Such a host could come back with the later data.
    for host in sorted(one for one in wanted.control_plane | wanted.etcd if seen.get(one) is None):
        action = "Start it. Or remove it from the cluster with recover.yml, and from the inventory."
        made.refusals.append(Problem(host, "connection", "no answer", "an answer", action, conflicts.UNREACHABLE))
    stays = diagnosis.member(first) if seen.get(first) else None
    if stays is None or stays.learner or not stays.healthy or first in diagnosis.outvoted:
        expected = f"a host with a healthy member, such as {made.etcd_host}"
        made.refusals.append(Problem(CLUSTER, "recover_survivor", first, expected, "Correct it.", "InvalidVariable"))
        return
    made.refusals += filter(None, [_moved_data(diagnosis, first), _joins_with_unfinished_ca(diagnosis, first)])
    if made.refusals:
        return
    made.restores = made.etcd_host = first
    made.skipped_hosts |= {host for host, look in seen.items() if look is None}
    others = sorted(
        (one for one in members if one.id != stays.id),
        key=lambda one: (one.healthy, one.data_group == stays.data_group, one.leader, one.name),
    )
    made.actions += [Action(STOP, host, "no client may write meanwhile", host) for host in sorted(wanted.control_plane)]
    made.actions.append(Action(SNAPSHOT, first, first, first))
    made.actions += [Action(REMOVE_MEMBER, one.id, membership.title(one), first) for one in others]
    made.actions += [Action(REJOIN, host, host, host) for host in sorted(member_hosts(wanted) - {first})]
    made.actions += [Action(RESTORE, first, "the snapshot", first), Action(BUILD, "", "", "")]


# Without a quorum.


def restore_quorum(diagnosis: Examination) -> None:
    """etcd has lost its quorum: report the remaining data, and plan the restore if the user has confirmed it."""
    made, wanted = diagnosis.made, diagnosis.wanted
    looks = {host: look for host in member_hosts(wanted) if (look := diagnosis.seen.get(host))}
    listed = max((look.members for look in looks.values()), key=len, default=())
    voters = len(membership.voters(listed)) or len(member_hosts(wanted))
    made.survivors = sorted(
        (_survivor(wanted, host, look) for host, look in looks.items() if look.etcd.formed),
        key=lambda one: (-one.index, not one.answers, looks[one.host].etcd.lost, one.host),
    )
    silent = sorted(host for host in member_hosts(wanted) if diagnosis.seen.get(host) is None)
    empty = sorted(host for host, look in looks.items() if not look.etcd.formed)
    up = [one for one in made.survivors if looks[one.host].etcd.runs]
    learners = {member.id for member in listed if member.learner}
    voting = [one.host for one in up if one.member_id not in learners]
    if len(voting) >= quorum(voters) and not diagnosis.ask.confirm:
        found = f"{len(voting)} of {voters} voters that run ({', '.join(sorted(voting))}), but none is healthy"
        action = "You do not need a restore. Check their load, their disks and the network between them, and run again."
        made.refusals.append(Problem(CLUSTER, "etcd quorum", found, "healthy voters", action, "EtcdQuorum"))
        return
    evidence = f"{len(up)} of {voters} voters run, the quorum is {quorum(voters)}"
    evidence += f"; no answer from {', '.join(silent)}" if silent else ""
    evidence += f"; no data on {', '.join(empty)}" if empty else ""
    cut = sorted(one.host for one in made.survivors if looks[one.host].etcd.without_log)
    evidence += f"; a database that may be empty, without a log, on {', '.join(cut)}" if cut else ""
    remaining = "; ".join(map(str, made.survivors)) or "none"
    remedy = f"Remaining data: {remaining}. {_ways_to_restore(made.cluster_id)}"
    diagnosis.report(QUORUM_LOST, "etcd", evidence, remedy, repaired=bool(diagnosis.ask.confirm))
    hosts = wanted.control_plane | wanted.workers | wanted.load_balancers | wanted.etcd
    made.skipped_hosts |= {host for host in hosts if diagnosis.seen.get(host) is None}
    made.restores = _host_to_restore(diagnosis, voters)
    if made.restores is None:
        return
    first = made.restores
    source = "the snapshot" if diagnosis.ask.snapshot else "its own data"
    made.actions.append(Action(RESTORE, first, source, first))
    made.actions += [Action(REJOIN, host, host, host) for host in sorted(looks.keys() - {first})]
    dead = made.skipped_hosts & wanted.control_plane
    alive = sorted(host for host in wanted.control_plane if diagnosis.seen.get(host))
    by = first if first in alive else alive[0] if alive else None
    # These nodes may not exist. That is known only after the restore.
    made.actions += [Action(DELETE_NODE, name, name, by) for name in sorted(map(diagnosis.name, dead)) if by]
    made.actions.append(Action(BUILD, "", "", ""))


def restore_empty_etcd(diagnosis: Examination, control_planes: Sequence[str]) -> None:
    """A member runs without the cluster's data. If it is the only one, plan the restore of a snapshot."""
    made, ask, hosts = diagnosis.made, diagnosis.ask, member_hosts(diagnosis.wanted)
    evidence = f"it runs, but has no objects of kubeadm (seen from {', '.join(control_planes)})"
    if hosts == {made.etcd_host}:
        confirm = f"-e recover_apply=true -e recover_confirm={made.cluster_id}"
        remedy = f"Restore a snapshot: {confirm} {_SNAPSHOT_OPTIONS}"
    else:
        lacking = sorted(etcd_hosts.with_quorum({host: look for host in hosts if (look := diagnosis.seen.get(host))}))
        remedy = f"Switch off the hosts whose etcd member has lost its data ({', '.join(lacking)}), and run again."
        if others := sorted(hosts - {*lacking}):
            remedy += f" Only {', '.join(others)} can still have the data."
    confirmed = hosts == {made.etcd_host} and ask.snapshot and diagnosis.confirmed
    diagnosis.report(DATA_LOST, "etcd", evidence, remedy, repaired=confirmed)
    if not confirmed:
        made.refusals.append(Problem(CLUSTER, "etcd", "no objects of kubeadm", "the data", remedy, "EtcdDataLost"))
        return
    (made.restores,) = hosts
    made.skipped_hosts |= {host for host, look in diagnosis.seen.items() if look is None}
    made.actions += [Action(RESTORE, made.restores, "the snapshot", made.restores), Action(BUILD, "", "", "")]


def _survivor(wanted: Wanted, host: str, look: Observation) -> Survivor:
    own = membership.find(look.members, member_id=look.etcd.member_id) if look.etcd.member_id else None
    own = own or membership.find(look.members, name=look.node_name)
    directory = look.etcd.folder or data_dir(wanted, host, look)
    index = own.index if own else 0
    return Survivor(host, look.etcd.member_id or (own.id if own else ""), index, look.etcd.answers, directory)


def data_dir(wanted: Wanted, host: str, look: Observation) -> str:
    """The data directory of a host's member: from its manifest, otherwise from the inventory."""
    return look.etcd.flags.get("data-dir") or wanted.etcd_of(host).data_dir


def _ways_to_restore(cluster_id: str) -> str:
    confirm = f"-e recover_apply=true -e recover_confirm={cluster_id}"
    return (
        "If you can start another member, do that: then no data is lost. Otherwise restore etcd. Changes that only the "
        f"other members have are lost. From the latest remaining data: {confirm}. From a snapshot: {confirm} "
        f"{_SNAPSHOT_OPTIONS}"
    )


def _host_to_restore(diagnosis: Examination, voters: int) -> str | None:
    """The host on which to restore etcd; None without the user's confirmation, or if a restore is not possible."""
    made, ask = diagnosis.made, diagnosis.ask
    hosts = [one.host for one in made.survivors]
    # A member that has tried to start without its data has left an empty database.
    able = [host for host in hosts if (look := diagnosis.seen[host]) and not look.etcd.without_log]
    problem: Problem | None = None
    if not diagnosis.confirmed:
        found, expected = ask.confirm or "nothing", f"{made.cluster_id}, the ID of this cluster"
        action = "Confirm the restore only if the other members are lost. You cannot undo it."
        problem = Problem(CLUSTER, "recover_confirm", found, expected, action, "Confirmation")
    elif not hosts:
        action = f"Restore a snapshot: add {_SNAPSHOT_OPTIONS}"
        problem = Problem(CLUSTER, "etcd", "no host with data", "a host on which to restore it", action, "EtcdDataLost")
    elif ask.survivor and ask.survivor not in hosts:
        expected = f"one of {', '.join(hosts)}"
        problem = Problem(CLUSTER, "recover_survivor", ask.survivor, expected, "Set one of them.", "InvalidVariable")
    elif not ask.rebuilds and (moved := _moved_data(diagnosis, ask.survivor or hosts[0])):
        problem = moved
    elif not ask.snapshot and len(able) >= quorum(voters):
        found = f"data of {len(able)} of {voters} voters, on {', '.join(able)}"
        action = "You do not need a restore. Start these members: see their kubelet, containers, disk and clock."
        problem = Problem(CLUSTER, "etcd quorum", found, "data of too few voters", action, "EtcdQuorum")
    elif not ask.rebuilds:
        problem = _joins_with_unfinished_ca(diagnosis, ask.survivor or hosts[0])
    if problem:
        made.refusals.append(problem)
        return None
    return ask.survivor or hosts[0]


def _moved_data(diagnosis: Examination, host: str) -> Problem | None:
    """A restore writes to the path of ``--data-dir``. The member would start with its old data from another folder."""
    look = diagnosis.seen[host]
    path = look and data_dir(diagnosis.wanted, host, look)
    if not look or look.etcd.folder in ("", path):
        return None
    action = f"Move the data to {path}, and correct the volume in {ETCD_MANIFEST}."
    return Problem(host, "etcd's data folder", look.etcd.folder, f"{path}, for a restore", action, "ChangedByHand")


def _joins_with_unfinished_ca(diagnosis: Examination, survivor: str) -> Problem | None:
    """Control planes that cannot join again after the restore, because the cluster's CA is being replaced.

    With external etcd, they do not have to join. But all of them must have the confirmed ID.
    """
    wanted = diagnosis.wanted
    looks = {host: look for host in sorted(wanted.control_plane) if (look := diagnosis.seen.get(host))}
    if wanted.external_etcd:
        others = [host for host, look in looks.items() if look.ca != diagnosis.made.ca]
    else:
        others = [host for host, look in looks.items() if host != survivor and look.ca]
    if not others or not conflicts.unfinished_ca(looks):
        return None
    action = (
        "Switch these hosts off, and run again. Then remove them from the inventory, and finish the replacement with "
        "certificates.yml. Reset these hosts before you add them again."
    )
    expected = "no other control plane, because the cluster's CA is being replaced"
    return Problem(CLUSTER, "control planes", f"{', '.join(others)} running", expected, action, "UnfinishedCA")


def _other_findings(made: Recovery) -> list[Finding]:
    """The findings that the rest of the diagnosis does not show. With a reason to refuse, much is unknown."""
    shown = {(one.host, one.code) for one in (*made.refusals, *made.warnings)}
    return [
        _left_to_repair(one) if made.after else one
        for one in made.findings
        if one.problem.host not in made.skipped_hosts
        and (one.problem.host, one.problem.code) not in shown
        and not made.small.covers(one.problem)
        and not ("recover.yml" in one.problem.action and (made.cases or made.refusals))
        and not (one.status == UNKNOWN and (made.refusals or made.restores))
    ]


def _left_to_repair(finding: Finding) -> Finding:
    """A repair ends with site.yml, so the user does not have to run it."""
    action = re.sub(r"\bRun site\.yml(?=[.,])", "The repair runs site.yml", finding.problem.action)
    return replace(finding, problem=replace(finding.problem, action=action))


def text(wanted: Wanted, made: Recovery, *, apply: bool = True, restore: Sequence[str] = ()) -> str:
    """The printed diagnosis: problems, actions, the plan of site.yml, the lines of a restore, and errors."""
    cluster = f"cluster {made.cluster_id}" if made.ca else "a cluster"
    lines = [f"Diagnosis of {cluster}, endpoint {wanted.endpoint}"]
    found = [f"  {one}" for one in (*sorted(made.cases), *formats.lines(map(as_record, _other_findings(made))))]
    lines += found or ([] if made.refusals or made.findings else ["  No problems."])
    prints_steps = not (apply and made.refusals)
    if len(made.actions) > 1 and not prints_steps and not (restore and made.subjects(RESTORE)):
        lines.append("Actions")
        lines += [f"  {number}. {action}" for number, action in enumerate(made.actions, start=1)]
    if made.after:
        lines.append(site.text(wanted, made.after))
    lines += [*report((), made.refusals), *restore] if made.after else [*restore, *report((), made.refusals)]
    if (len(made.actions) > 1 or made.small.hosts or made.small.labels) and not apply:
        lines.append("This run has changed nothing. To repair the cluster, add -e recover_apply=true.")
    return "\n".join(lines)
