# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether recover.yml repairs a cluster or restores it, and which confirmation that needs. Pure.

A repair keeps etcd's data, and ``triage.diagnose`` plans it. A restore replaces that data and builds the control plane
again, and ``restore.plan.make`` plans it. Its source is a snapshot, or the data of one surviving member.

There are four reasons for a restore. None of them is enough without ``recover_confirm``:

==========================================  ====================  ========================================
Reason                                      Source                Value of ``recover_confirm``
==========================================  ====================  ========================================
An earlier restore was interrupted          Snapshot or a member  The cluster's ID
No control plane or no data is left         Snapshot              The cluster's ID
etcd has lost its quorum, or was emptied    Snapshot or a member  The cluster's ID
etcd works, but the user wants to go back   Snapshot              The cluster's ID, a dash, and etcd's ID
==========================================  ====================  ========================================

Each restore gives etcd a new ID. So the command of a finished restore does not overwrite the cluster a second time.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import hexadecimal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._input.wanted import Wanted
from ..._state import conflicts, split_brain
from ..._state.observation import Observation
from ..._subjects.control_plane import certificates
from . import recover, triage
from .recover import Action, Case, Recovery
from .restore import identity, plan, returned
from .restore.plan import Request, Restore
from .restore.source import Source
from .triage import AllHosts

# Kinds of a ``Case``, besides those in ``recover``.
TOTAL_LOSS = "total loss"
RETURNED = "missed a restore"

ON_CONTROLLER = ""
"""The key in ``AvailableSources.sources`` of a snapshot on the controller."""


@dataclass(frozen=True)
class AvailableSources:
    """What the run has read about the data that it could restore.

    Attributes:
        sources: the snapshots or the data of members, by host. The empty name is the controller.
        problems: why a source cannot be read.
        key_names, absent, looked_for_seconds: see ``Request``.
        is_latest: the user has asked for the latest snapshot, and not for a certain one.
    """

    sources: Mapping[str, Source] = field(default_factory=dict)
    problems: Collection[Problem] = ()
    key_names: Mapping[str, Collection[str]] = field(default_factory=dict)
    absent: Mapping[str, str] = field(default_factory=dict)
    looked_for_seconds: float = 0.0
    is_latest: bool = False


@dataclass
class Diagnosis:
    """What recover.yml does.

    Attributes:
        recovery: the problems of the cluster, the refusals, and the actions of the repair or of the restore.
        restore: the plan of a restore. It is also there without a confirmation, so that the user can read it first.
        is_confirmed: the user has confirmed that plan. A refusal in ``recovery`` still stops the run.
        returned_hosts: the hosts that were off during an earlier restore, and have returned.
        not_restored: the error for a run that is to apply this, although the user's options ask for a restore.
    """

    recovery: Recovery
    restore: Restore | None = None
    is_confirmed: bool = False
    returned_hosts: returned.Returned = field(default_factory=returned.Returned)
    not_restored: Problem | None = None


@dataclass(frozen=True)
class _Situation:
    """The facts from which the decision follows.

    Attributes:
        observations: by host, for the hosts that answer.
        options: the user's variables, such as ``recover_confirm``.
        interrupted: the record of a restore that has not finished; empty without one.
        returned_hosts: the hosts that have missed an earlier restore.
        repair: what the run does if it does not restore.
    """

    wanted: Wanted
    observations: split_brain.Observations
    options: recover.Ask
    available: AvailableSources
    interrupted: split_brain.Record
    returned_hosts: returned.Returned
    repair: Recovery


def diagnose(wanted: Wanted, all_hosts: AllHosts, options: recover.Ask, available: AvailableSources) -> Diagnosis:
    """Choose between a repair, a restore and a refusal."""
    observations = {host: observation for host, observation in all_hosts.items() if observation}
    if _cannot_be_rebuilt(wanted, observations, available):
        # Only a restore in place is left, which replaces etcd's data under the present manifests.
        recovery = plan_repair(wanted, all_hosts, options, available.looked_for_seconds)
        if options.snapshot:
            recovery.refusals += available.problems
        restores = recovery.restores or any(case.kind == recover.INTERRUPTED_RESTORE for case in recovery.cases)
        asks_in_vain = (options.snapshot or options.confirm) and not restores and not recovery.refusals
        return Diagnosis(recovery, not_restored=_nothing_to_restore(options) if asks_in_vain else None)

    interrupted = split_brain.unfinished(observations)
    returned_hosts = returned.Returned() if interrupted else returned.decide(wanted, observations, options)
    # This plan only serves as the repair. If it finds that etcd needs a restore, this module plans that.
    repair_options = replace(options, snapshot=False, rebuilds=True)
    repair = plan_repair(wanted, returned_hosts.applied(all_hosts), repair_options, available.looked_for_seconds)
    situation = _Situation(wanted, observations, options, available, interrupted, returned_hosts, repair)
    if returned_hosts.refusals:
        return _refuse(situation, returned_hosts.refusals)
    _add_returned_hosts(repair, returned_hosts.hosts)

    if options.snapshot:
        return _decide_with_snapshot(situation)
    return _decide_without_snapshot(situation)


def plan_repair(wanted: Wanted, all_hosts: AllHosts, options: recover.Ask, looked_for_seconds: float) -> Recovery:
    """Plan what can be done with the present files of the hosts."""
    expired, expiring = certificates.check_looks(all_hosts)
    return triage.diagnose(wanted, all_hosts, options, looked_for_seconds, expired=expired, expiring=expiring)


def _cannot_be_rebuilt(wanted: Wanted, observations: split_brain.Observations, available: AvailableSources) -> bool:
    """Return whether the control planes need their present files, because the collection cannot make them again."""
    if wanted.foreign_etcd:
        return True
    control_planes = [
        observation
        for host, observation in observations.items()
        if host in wanted.control_plane and observation.has_run
    ]
    if not control_planes:
        return False  # there are no files to keep
    if split_brain.records(observations):
        return False  # an earlier restore has rebuilt them
    if any(_is_from_another_installer(observation) for observation in control_planes):
        return True
    key_holders: list[Observation | Source] = [*observations.values(), *available.sources.values()]
    has_ca_key = any(identity.key_of(holder, pki.CLUSTER_CA) for holder in key_holders)
    return not has_ca_key


def _is_from_another_installer(observation: Observation) -> bool:
    return observation.preparation is None or "kubespray" in observation.kubelet_unit


def _add_returned_hosts(repair: Recovery, hosts: Collection[str]) -> None:
    """Report the hosts that have missed a restore. If the repair has actions, it clears these hosts first."""
    evidence = "it has the state of a cluster that a restore has replaced"
    remedy = "The run moves its files and its data aside, and it joins again."
    for host in sorted(hosts):
        repair.cases.append(Case(RETURNED, host, evidence, remedy))
        if repair.actions:
            repair.actions.insert(0, Action(recover.CLEAR, host, host, host))


def _decide_with_snapshot(situation: _Situation) -> Diagnosis:
    """Decide for a run with ``recover_snapshot``."""
    source = _find_snapshot(situation)
    refusals = _check_hosts_and_source(situation, source)
    if refusals or source is None:
        return _refuse(situation, refusals)
    restore = _plan_restore(situation, source)
    live_member = _find_live_member(situation)
    if live_member:
        return _overwrite_working_cluster(situation, restore, live_member)
    return _overwrite_broken_cluster(situation, restore, is_total_loss=_is_total_loss(situation))


def _decide_without_snapshot(situation: _Situation) -> Diagnosis:
    """Decide for a run without ``recover_snapshot``. Only the data of a member can be restored then."""
    interrupted, repair = situation.interrupted, situation.repair
    if interrupted:
        needs_its_snapshot = bool(interrupted["source"])
        if needs_its_snapshot or interrupted["data_host"] not in situation.available.sources:
            return _refuse(situation, split_brain.problems(situation.observations))
        return _restore_from_member(situation, interrupted["data_host"] or _choose_survivor(situation))
    if _has_lost_quorum(repair):
        return _restore_from_member(situation, _choose_survivor(situation))
    if _is_total_loss(situation) and _only_a_snapshot_can_help(situation):
        action = "Restore a snapshot: add -e recover_snapshot=FILE -e recover_private_key=FILE. The file can be latest."
        subject = "control planes or etcd hosts"
        return _refuse(situation, [Problem(CLUSTER, subject, "only empty ones", "the cluster", action, "EtcdDataLost")])
    not_restored = _nothing_to_restore(situation.options) if _confirms_nothing(situation) else None
    return Diagnosis(repair, returned_hosts=situation.returned_hosts, not_restored=not_restored)


def _confirms_nothing(situation: _Situation) -> bool:
    """Return whether a repair has a value of ``recover_confirm`` that it does not use."""
    options = situation.options
    if not options.confirm or situation.repair.refusals:
        return False
    live_etcd_id = hexadecimal(situation.returned_hosts.record.get("etcd", ""))
    if options.survivor and options.confirm.partition("-")[2] == live_etcd_id:
        return False  # it chooses between two etcd clusters, see ``returned.decide``
    return not _repeated_restore(situation, None)


def _has_lost_quorum(repair: Recovery) -> bool:
    """Return whether the repair would restore etcd from a survivor, or lacks only the confirmation for that."""
    if repair.restores:
        return True
    refusal_codes = [refusal.code for refusal in repair.refusals]
    return bool(repair.survivors) and refusal_codes == ["Confirmation"]


def _choose_survivor(situation: _Situation) -> str:
    repair = situation.repair
    return repair.restores or situation.options.survivor or repair.survivors[0].host


def _is_total_loss(situation: _Situation) -> bool:
    """Return whether the hosts that answer have no control plane left, or no data of etcd."""
    if situation.interrupted:
        return False  # that restore has emptied the hosts itself
    wanted, observations = situation.wanted, situation.observations
    control_planes = [observations[host] for host in wanted.control_plane & observations.keys()]
    if not any(observation.has_run or observation.api_answers for observation in control_planes):
        return True
    members = [observations[host].etcd for host in recover.member_hosts(wanted) & observations.keys()]
    return not any(member.data or member.answers for member in members)


def _only_a_snapshot_can_help(situation: _Situation) -> bool:
    """Return whether there has been a cluster, and no host that does not answer could still have its data."""
    wanted, observations = situation.wanted, situation.observations
    if not any(observation.has_run for observation in observations.values()):
        return False
    return observations.keys() >= wanted.control_plane | recover.member_hosts(wanted)


def _find_snapshot(situation: _Situation) -> Source | None:
    """Return the snapshot on the controller, or else that on the first host that may restore it."""
    if situation.options.survivor:
        hosts = [situation.options.survivor]
    else:
        hosts = [situation.interrupted.get("data_host", ""), *sorted(recover.member_hosts(situation.wanted))]
    for place in (ON_CONTROLLER, *hosts):
        if place in situation.available.sources:
            return situation.available.sources[place]
    return None


def _find_live_member(situation: _Situation) -> Observation | None:
    """Return a host of the etcd cluster that has both a quorum and the cluster's data, if there is one."""
    if situation.interrupted or _is_total_loss(situation):
        return None
    observations = situation.observations.values()
    api_is_empty = any(observation.api_emptied for observation in observations)
    if api_is_empty and any(refusal.code == "EtcdDataLost" for refusal in situation.repair.refusals):
        return None
    # The record describes the side with the quorum, also if no host has returned. Without a quorum, it is empty.
    live_etcd_id = situation.returned_hosts.record.get("etcd")
    return next((observation for observation in observations if observation.etcd.cluster_id == live_etcd_id), None)


def _restore_from_member(situation: _Situation, host: str) -> Diagnosis:
    source = situation.available.sources.get(host)
    refusals = _check_hosts_and_source(situation, source)
    if refusals or source is None:
        return _refuse(situation, refusals)
    return _overwrite_broken_cluster(situation, _plan_restore(situation, source), is_total_loss=False)


def _plan_restore(situation: _Situation, source: Source) -> Restore:
    options, available = situation.options, situation.available
    absent = {host: node_name for host, node_name in available.absent.items() if node_name not in options.forget}
    request = Request(
        source, options.survivor, absent, available.key_names, available.looked_for_seconds, options.confirm
    )
    return plan.make(situation.wanted, situation.observations, request)


def _overwrite_working_cluster(situation: _Situation, restore: Restore, live_member: Observation) -> Diagnosis:
    """Go back to a snapshot only if ``recover_confirm`` names both the cluster and its present etcd."""
    cluster_id, _dash, etcd_id = situation.options.confirm.partition("-")
    is_confirmed = cluster_id in restore.keys.clusters and etcd_id == hexadecimal(live_member.etcd.cluster_id)
    if restore.keys.refusals:
        return Diagnosis(_recovery_for(situation, restore), restore, is_confirmed, situation.returned_hosts)
    if not is_confirmed:
        return _leave_snapshot_unused(situation, restore, live_member)
    return _carry_out(situation, restore, recover.EARLIER_STATE, "recover_confirm asks for the state of the snapshot")


def _leave_snapshot_unused(situation: _Situation, restore: Restore, live_member: Observation) -> Diagnosis:
    """Tell the user how to go back to the snapshot. Only the command of a finished restore may go on as a repair."""
    confirm = situation.options.confirm
    confirmation = split_brain.confirmation(restore.cluster_id, live_member)
    way_back = f"To go back to it, and to lose all later changes, add {_options_to_confirm(confirmation)}."
    finished_restore = _repeated_restore(situation, restore.source)
    if finished_restore:
        remedy = (
            f"The data is already restored from {finished_restore['source']}. "
            "The run does not restore a snapshot again."
        )
    else:
        remedy = "The run does not restore the snapshot."
    evidence = "etcd has a quorum and its data"
    situation.repair.cases.append(
        Case(recover.UNUSED_SNAPSHOT, "etcd", evidence, f"{remedy} {way_back}", repaired=False)
    )
    # A user who has given a confirmation has read the plan already.
    preview = None if confirm else restore
    not_restored = None if finished_restore else _nothing_to_restore(situation.options)
    return Diagnosis(situation.repair, preview, returned_hosts=situation.returned_hosts, not_restored=not_restored)


def _repeated_restore(situation: _Situation, source: Source | None) -> split_brain.Record:
    """Return the record of the restore that has made the present etcd, if this run repeats its command."""
    confirm = situation.options.confirm
    for record in split_brain.records(situation.observations).values():
        if record["etcd"] != situation.returned_hosts.record.get("etcd"):
            continue
        names_replaced_etcd = confirm.partition("-")[2] in map(hexadecimal, record["replaces"])
        if names_replaced_etcd and situation.available.is_latest:
            return record  # a later backup can be the latest one by now
        has_same_confirmation = names_replaced_etcd or confirm == record.get("confirmation")
        has_same_source = source is None or source.digest == record.get("digest")
        if has_same_confirmation and has_same_source:
            return record
    return {}


def _nothing_to_restore(options: recover.Ask) -> Problem:
    """Return the error for a run that asks for a restore, but would only repair the cluster."""
    if options.snapshot:
        expected = "the confirmation in the diagnosis, because etcd has a quorum and its data"
        action = "To restore the snapshot, set that value. To only repair, remove recover_confirm and recover_snapshot."
    else:
        expected = "none, because etcd has a quorum and its data"
        action = "To repair the cluster, remove it. To go back to an earlier state, also set recover_snapshot."
    return Problem(CLUSTER, "recover_confirm", options.confirm or "nothing", expected, action, "Confirmation")


def _overwrite_broken_cluster(situation: _Situation, restore: Restore, *, is_total_loss: bool) -> Diagnosis:
    """Restore a cluster without a working etcd if ``recover_confirm`` begins with an ID that the cluster has had."""
    confirm = situation.options.confirm
    if not situation.interrupted and restore.source.path:
        problem = _check_hosts_still_joining(restore, confirm)
        if problem:
            return Diagnosis(Recovery(ca=restore.keys.ca, refusals=[problem]), returned_hosts=situation.returned_hosts)
    is_confirmed = confirm.partition("-")[0] in restore.keys.clusters
    if restore.keys.refusals:
        return Diagnosis(_recovery_for(situation, restore), restore, is_confirmed, situation.returned_hosts)
    kind, evidence = _describe_damage(situation, is_total_loss=is_total_loss)
    if not is_confirmed:
        return _ask_for_confirmation(situation, restore, kind, evidence)
    return _carry_out(situation, restore, kind, evidence)


def _check_hosts_still_joining(restore: Restore, confirm: str) -> Problem | None:
    """Refuse to repeat a restore whose hosts are still joining.

    In that phase, one reboot costs the quorum. The repeated command must not discard what was written since.
    """
    data_host = restore.observations[restore.data_host]
    if data_host.etcd.cluster_id != data_host.etcd.restore.get("etcd"):
        return None  # its data is not from a restore
    nodes_of_same_plan = [
        node for node in restore.nodes.values() if node.etcd.restore.get("plan", "") == restore.record.get("plan")
    ]
    if all(node.has_run for node in nodes_of_same_plan):
        return None
    confirmation = split_brain.confirmation(restore.cluster_id, data_host)
    if confirm == confirmation:
        return None
    action = (
        "Wait a minute, and run the same command again. "
        f"To restore it once more, set -e recover_confirm={confirmation}."
    )
    return Problem(
        CLUSTER, "etcd quorum", "no quorum among the members of this restore", "a quorum", action, "EtcdQuorum"
    )


def _describe_damage(situation: _Situation, *, is_total_loss: bool) -> tuple[str, str]:
    """Return the kind of the ``Case`` and its evidence."""
    if situation.interrupted:
        return recover.INTERRUPTED_RESTORE, "the first control plane is not complete"
    if is_total_loss:
        return TOTAL_LOSS, "no control plane or no data of etcd is left"
    for case in situation.repair.cases:
        if case.kind == recover.QUORUM_LOST:
            return case.kind, case.evidence
    return recover.QUORUM_LOST, "no member has both a quorum and the cluster's data"


def _ask_for_confirmation(situation: _Situation, restore: Restore, kind: str, evidence: str) -> Diagnosis:
    """Show the plan of the restore, and refuse to change anything."""
    repair, recovery = situation.repair, _recovery_for(situation, restore)
    remedy = f"To restore {restore.source.title}, add {_options_to_confirm(restore.cluster_id)}."
    if kind == recover.QUORUM_LOST:
        # The diagnosis of the repair may show how to get the quorum back without a restore.
        recovery.cases += repair.cases
        recovery.findings = repair.findings
        recovery.refusals += [
            refusal for refusal in repair.refusals if refusal.code not in ("Confirmation", "EtcdDataLost")
        ]
    if not any(case.kind == kind for case in recovery.cases):
        recovery.cases.append(Case(kind, "etcd", evidence, remedy, repaired=False))
    found, expected = situation.options.confirm or "nothing", f"{restore.cluster_id}, the ID of this cluster"
    action = "Read the plan of the restore, and confirm it. You cannot undo it."
    recovery.refusals.append(Problem(CLUSTER, "recover_confirm", found, expected, action, "Confirmation"))
    return Diagnosis(recovery, restore, returned_hosts=situation.returned_hosts)


def _carry_out(situation: _Situation, restore: Restore, kind: str, evidence: str) -> Diagnosis:
    """Return the actions of a confirmed restore. No other function of this module plans to overwrite the cluster."""
    recovery = _recovery_for(situation, restore)
    recovery.cases = [Case(kind, "etcd", evidence, f"The run restores {restore.source.title}.")]
    recovery.api_host = restore.first
    recovery.etcd_host = restore.backup_host or restore.data_host
    recovery.warnings = restore.warnings
    actions = recovery.actions
    if restore.backup_host:
        actions.append(Action(recover.SNAPSHOT, restore.backup_host, restore.backup_host, restore.backup_host))
    actions.append(Action(recover.RESTORE, restore.data_host, restore.source.title, restore.data_host))
    actions += [Action(recover.REJOIN, host, host, host) for host in restore.cleared if host != restore.data_host]
    actions += [Action(recover.DELETE_NODE, name, name, restore.first) for name in restore.deleted]
    actions.append(Action(recover.BUILD, "", "", ""))
    return Diagnosis(recovery, restore, is_confirmed=True, returned_hosts=situation.returned_hosts)


def _recovery_for(situation: _Situation, restore: Restore) -> Recovery:
    """Return a plan without actions that takes the place of the repair. It has the refusals of the restore."""
    return Recovery(
        ca=restore.keys.ca or situation.repair.ca,
        survivors=situation.repair.survivors,
        refusals=list(restore.refusals),
        skipped_hosts=set(situation.wanted.scope) - situation.observations.keys(),
    )


def _refuse(situation: _Situation, refusals: list[Problem]) -> Diagnosis:
    return Diagnosis(Recovery(ca=situation.repair.ca, refusals=refusals), returned_hosts=situation.returned_hosts)


def _options_to_confirm(confirmation: str) -> str:
    return f"-e recover_apply=true -e recover_confirm={confirmation}"


def _check_hosts_and_source(situation: _Situation, source: Source | None) -> list[Problem]:
    """Return why no restore can be planned. Without a source, there is always a reason."""
    wanted, options, answering = situation.wanted, situation.options, situation.observations.keys()
    member_hosts = recover.member_hosts(wanted)
    for subject, hosts in (("control planes", wanted.control_plane), ("etcd hosts", member_hosts)):
        if not hosts & answering:
            action = "Start or reinstall one of them, or put new machines into the inventory."
            found = f"no answer from {listed(sorted(hosts))}"
            return [Problem(CLUSTER, subject, found, "one that answers", action, conflicts.UNREACHABLE)]
    candidates = sorted(member_hosts & answering)
    if options.survivor and options.survivor not in candidates:
        expected = f"one of {listed(candidates)}"
        return [Problem(CLUSTER, "recover_survivor", options.survivor, expected, "Correct it.", "InvalidVariable")]
    if source:
        return []
    if situation.available.problems:
        return list(situation.available.problems)
    if not options.snapshot:
        return [Problem(CLUSTER, "etcd", "no database", "the data of a member", "Restore a snapshot.", "EtcdDataLost")]
    if situation.available.sources:
        action = f"Copy it there from {listed(sorted(situation.available.sources))}."
    else:
        action = "For an encrypted snapshot on the controller, also set recover_private_key."
    found = f"no such file on {options.survivor or listed(candidates)}"
    expected = f"a snapshot of etcd, such as those in {constants.SNAPSHOTS}"
    return [Problem(CLUSTER, "recover_snapshot", found, expected, action, "SnapshotMissing")]
