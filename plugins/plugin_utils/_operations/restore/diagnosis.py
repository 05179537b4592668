# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether recover.yml repairs a cluster or restores it, and which confirmation that needs. Pure."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field, replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import hexadecimal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._input.wanted import Wanted
from ..._state import conflicts, split_brain
from ..._state.observation import Observation
from .. import recover
from ..recover import Action, Case, Recovery
from . import identity, plan, returned
from .plan import Request, Restore
from .source import Source

TOTAL_LOSS, RETURNED = "total loss", "missed a restore"
Seen = Mapping[str, "Observation | None"]
Repair = Callable[[Seen, recover.Ask], Recovery]


@dataclass(frozen=True)
class Found:
    """What the run has read.

    Attributes:
        sources: by host, or by the empty name for the controller.
        problems: why a source cannot be read.
        key_names, absent, looked_for_seconds: see ``Request``.
    """

    sources: Mapping[str, Source] = field(default_factory=dict)
    problems: Collection[Problem] = ()
    key_names: Mapping[str, Collection[str]] = field(default_factory=dict)
    absent: Mapping[str, str] = field(default_factory=dict)
    looked_for_seconds: float = 0.0


@dataclass
class Diagnosis:
    """The result.

    Attributes:
        made: the problems and the errors, and the repair if the run does not restore.
        restore: also without its confirmation, so that the user can read it first.
        restores: the user has confirmed it.
        back: the hosts that have missed a restore.
    """

    made: Recovery
    restore: Restore | None = None
    restores: bool = False
    back: returned.Returned = field(default_factory=returned.Returned)


def diagnose(wanted: Wanted, seen: Seen, ask: recover.Ask, found: Found, repair: Repair) -> Diagnosis:
    """``repair`` is ``recover.diagnose`` for this inventory."""
    looks = {host: look for host, look in seen.items() if look}
    if _needs_its_files(wanted, looks, found):
        made = repair(seen, ask)
        made.refusals += found.problems if ask.snapshot else ()
        return Diagnosis(made)
    begun = split_brain.unfinished(looks)
    back = returned.Returned() if begun else returned.decide(wanted, looks, ask)
    result = Diagnosis(repair(back.applied(seen), replace(ask, snapshot=False, rebuilds=True)), back=back)
    made = result.made
    if back.refusals:
        result.made = Recovery(ca=made.ca, refusals=back.refusals)
        return result
    for host in sorted(back.hosts):
        remedy = "The run moves its files and its data aside, and it joins again."
        made.cases.append(Case(RETURNED, host, "it has the state of a cluster that a restore has replaced", remedy))
        made.actions[:0] = [Action(recover.CLEAR, host, host, host)] if made.actions else []
    members = recover.member_hosts(wanted)
    is_lost = not begun and (
        not any(looks[host].has_run or looks[host].api_answers for host in wanted.control_plane & looks.keys())
        or not any(looks[host].etcd.data or looks[host].etcd.answers for host in members & looks.keys())
    )
    if ask.snapshot:
        _with_snapshot(result, wanted, looks, ask, found, is_lost=is_lost)
    elif begun and (begun["source"] or begun["data_host"] not in found.sources):
        result.made = Recovery(ca=made.ca, refusals=split_brain.problems(looks))
    elif begun or made.restores or (made.survivors and [one.code for one in made.refusals] == ["Confirmation"]):
        host = begun.get("data_host") or made.restores or ask.survivor or made.survivors[0].host
        _restore(result, wanted, looks, ask, found, [host], is_lost=False)
    elif is_lost and any(look.has_run for look in looks.values()) and looks.keys() >= wanted.control_plane | members:
        action = "Restore a snapshot: add -e recover_snapshot=FILE -e recover_private_key=FILE. The file can be latest."
        problem = Problem(
            CLUSTER, "control planes or etcd hosts", "only empty ones", "the cluster", action, "EtcdDataLost"
        )
        result.made = Recovery(ca=made.ca, refusals=[problem])
    return result


def _needs_its_files(wanted: Wanted, looks: split_brain.Looks, found: Found) -> bool:
    """Whether the control planes cannot be built again, so that only etcd's data can be replaced under them."""
    planes = [look for host, look in looks.items() if host in wanted.control_plane and look.has_run]
    holders: list[Observation | Source] = [*looks.values(), *found.sources.values()]
    can_sign = any(identity.key_of(holder, pki.CLUSTER_CA) for holder in holders)
    is_of_another_tool = any(look.preparation is None or "kubespray" in look.kubelet_unit for look in planes)
    return bool(
        wanted.foreign_etcd or (planes and not split_brain.records(looks) and (is_of_another_tool or not can_sign))
    )


def _with_snapshot(
    result: Diagnosis, wanted: Wanted, looks: split_brain.Looks, ask: recover.Ask, found: Found, *, is_lost: bool
) -> None:
    members = sorted(recover.member_hosts(wanted))
    places = ["", *([ask.survivor] if ask.survivor else [split_brain.unfinished(looks).get("data_host", ""), *members])]
    is_emptied = any(look.api_emptied for look in looks.values()) and "EtcdDataLost" in {
        one.code for one in result.made.refusals
    }
    live = [look for look in looks.values() if look.etcd.cluster_id == result.back.record.get("etcd")]
    _restore(
        result,
        wanted,
        looks,
        ask,
        found,
        places,
        is_lost=is_lost,
        live=None if is_lost or is_emptied else next(iter(live), None),
    )


def _restore(
    result: Diagnosis,
    wanted: Wanted,
    looks: split_brain.Looks,
    ask: recover.Ask,
    found: Found,
    places: list[str],
    *,
    is_lost: bool,
    live: Observation | None = None,
) -> None:
    """Plan the restore of the first of these sources. ``live`` is a member of the working cluster, if any."""
    before, begun = result.made, split_brain.unfinished(looks)
    source = next((found.sources[place] for place in places if place in found.sources), None)
    if (refusals := _obstacles(wanted, looks, ask, found, source)) or source is None:
        result.made = Recovery(ca=before.ca, refusals=refusals)
        return
    absent = {host: name for host, name in found.absent.items() if name not in ask.forget}
    request = Request(source, ask.survivor, absent, found.key_names, found.looked_for_seconds)
    made = result.restore = plan.make(wanted, looks, request)
    word = split_brain.confirmation(made.cluster_id, live) if live else made.cluster_id
    named, _dash, etcd = ask.confirm.partition("-")
    result.restores = named in made.keys.clusters and (not live or etcd == word.partition("-")[2])
    command = f"-e recover_apply=true -e recover_confirm={word}"
    if live and not result.restores and not made.keys.refusals:
        record = live.etcd.restore
        is_repeated = record.get("source") == source.path or etcd in map(hexadecimal, record.get("replaces", ()))
        if ask.confirm and is_repeated and record.get("source"):
            remedy = f"The data is already restored from {record['source']}. The run does not restore a snapshot again."
        else:
            remedy = "The run does not restore the snapshot."
        remedy += f" To go back to it, and to lose all later changes, add {command}."
        before.cases.append(
            Case(recover.UNUSED_SNAPSHOT, "etcd", "etcd has a quorum and its data", remedy, repaired=False)
        )
        result.restore = None if ask.confirm else made  # the command of a finished restore is repeated
        return
    if not live and not begun and source.path and (problem := _still_joining(made, ask)):
        result.made, result.restore, result.restores = Recovery(ca=made.keys.ca, refusals=[problem]), None, False
        return
    lost = [case for case in before.cases if case.kind == recover.QUORUM_LOST]
    remedy = f"The run restores {source.title}." if result.restores else f"To restore {source.title}, add {command}."
    kind, evidence = (
        (recover.INTERRUPTED_RESTORE, "the first control plane is not complete") if begun
        else (TOTAL_LOSS, "no control plane or no data of etcd is left") if is_lost
        else (recover.EARLIER_STATE, "recover_confirm asks for the state of the snapshot") if live
        else (recover.QUORUM_LOST, lost[0].evidence if lost else "no member has both a quorum and the cluster's data")
    )  # fmt: skip
    after = result.made = Recovery(ca=made.keys.ca or before.ca, survivors=before.survivors)
    after.refusals, after.skipped_hosts = [*made.refusals], {*wanted.scope} - looks.keys()
    if made.keys.refusals:
        return
    after.cases = [Case(kind, "etcd", evidence, remedy, result.restores)]
    if kind == recover.QUORUM_LOST and not result.restores:  # the diagnosis may know how to do without a restore
        after.cases = before.cases + after.cases * (not lost)
        after.findings = before.findings
        after.refusals += [one for one in before.refusals if one.code not in ("Confirmation", "EtcdDataLost")]
    if not result.restores:
        action = "Read the plan of the restore, and confirm it. You cannot undo it."
        expected = f"{word}, the ID of this cluster"
        after.refusals.append(
            Problem(CLUSTER, "recover_confirm", ask.confirm or "nothing", expected, action, "Confirmation")
        )
        return
    after.api_host, after.etcd_host, after.warnings = made.first, made.saves or made.data_host, made.warnings
    after.actions = [
        *(Action(recover.SNAPSHOT, host, host, host) for host in filter(None, [made.saves])),
        Action(recover.RESTORE, made.data_host, source.title, made.data_host),
        *(Action(recover.REJOIN, host, host, host) for host in made.cleared if host != made.data_host),
        *(Action(recover.DELETE_NODE, name, name, made.first) for name in made.deleted),
        Action(recover.BUILD, "", "", ""),
    ]


def _still_joining(made: Restore, ask: recover.Ask) -> Problem | None:
    """While hosts join, one reboot costs the quorum. The repeated command must not discard what was written since."""
    own = made.looks[made.data_host]
    same = [look for look in made.nodes.values() if look.etcd.restore.get("plan", "") == made.record.get("plan")]
    word = split_brain.confirmation(made.cluster_id, own)
    if own.etcd.cluster_id != own.etcd.restore.get("etcd") or all(one.has_run for one in same) or ask.confirm == word:
        return None
    action = f"Wait a minute, and run the same command again. To restore it once more, set -e recover_confirm={word}."
    return Problem(CLUSTER, "etcd quorum", "none, with the data of this restore", "a quorum", action, "EtcdQuorum")


def _obstacles(
    wanted: Wanted, looks: split_brain.Looks, ask: recover.Ask, found: Found, source: Source | None
) -> list[Problem]:
    members = recover.member_hosts(wanted)
    for subject, hosts in (("control planes", wanted.control_plane), ("etcd hosts", members)):
        if not hosts & looks.keys():
            action = "Start or reinstall one of them, or put new machines into the inventory."
            silent = f"no answer from {listed(sorted(hosts))}"
            return [Problem(CLUSTER, subject, silent, "one that answers", action, conflicts.UNREACHABLE)]
    able = listed(sorted(members & looks.keys()))
    if ask.survivor and ask.survivor not in members & looks.keys():
        return [Problem(CLUSTER, "recover_survivor", ask.survivor, f"one of {able}", "Correct it.", "InvalidVariable")]
    if source or found.problems:
        return [] if source else [*found.problems]
    if not ask.snapshot:
        return [Problem(CLUSTER, "etcd", "no database", "the data of a member", "Restore a snapshot.", "EtcdDataLost")]
    action = "For an encrypted snapshot on the controller, also set recover_private_key."
    action = f"Copy it there from {listed(sorted(found.sources))}." if found.sources else action
    expected = f"a snapshot of etcd, such as those in {constants.SNAPSHOTS}"
    return [
        Problem(
            CLUSTER, "recover_snapshot", f"no such file on {ask.survivor or able}", expected, action, "SnapshotMissing"
        )
    ]
