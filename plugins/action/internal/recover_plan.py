# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints and returns the diagnosis of a cluster."""

from __future__ import annotations

import dataclasses
import re
import time
from collections.abc import Mapping
from typing import Any

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import url
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, report
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import advice, run_notes, steps
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import (
    CLUSTER_OPTIONS,
    PlanAction,
    cluster_state,
    leave,
    refuse,
    registered,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.records import DEAD
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import causes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import as_record
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import snapshot_keys
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import GROUPS, Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import (
    recover,
    recover_outcome,
    repair_copies,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore import (
    diagnosis,
    encrypted,
    reading,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore import report as restore_report
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, charts_and_images, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.effective import Effective
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import in_force, split_brain
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.unfinished import unfinished
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import certificates

KEPT = "cluster_kept"

# The group of the host that does an action. Each play of recover.yml is for one group.
_GROUPS = {
    recover.SNAPSHOT: "recover_members",
    recover.REMOVE_MEMBER: "recover_members",
    recover.DELETE_NODE: "recover_nodes",
    recover.STOP: "recover_stop_api_server",
    recover.WIPE: "recover_wipe",
    recover.RESTORE: "recover_restore",
    recover.REJOIN: "recover_rejoin",
    recover.CLEAR: "recover_returned",
    recover.START: "recover_start_api_server",
    recover.RENEW: "recover_kubelet_certificate",
    recover.RENUMBER: "recover_pod_range",
    recover.RESTART_PODS: "recover_pod_addresses",
    recover.UPLOAD: "recover_config_maps",
}


class ActionModule(PlanAction):
    """See plugins/modules/internal/recover_plan.py for options and return values."""

    OPTIONS = {
        **{name: option for name, option in CLUSTER_OPTIONS.items() if name != "outside_scope"},
        "observation": {"type": "str", "required": True},
        "apply": {"type": "bool", "default": False},
        "confirm": {"type": "str", "default": ""},
        "snapshot": {"type": "bool", "default": False},
        "private_key": {"type": "bool", "default": False, "no_log": False},
        "survivor": {"type": "str", "default": ""},
        "forget": {"type": "list", "elements": "str", "default": []},
        "sources": {"type": "dict"},
        "waivers": {"type": "dict", "default": {}},
        "repaired": {"type": "dict"},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory = Inventory(options, task_vars, self._templar)
        wanted, seen = cluster_state(inventory, options, task_vars, _left_out(options))
        details = dataclasses.replace(inventory.details(task_vars["groups"]), only_repairs=not options["confirm"])
        wanted = in_force.settled(dataclasses.replace(wanted, details=details), seen, recovers=True)
        looks = registered(options, task_vars)
        ask = recover.Ask(
            forget=frozenset(map(str.strip, options["forget"])),
            confirm=options["confirm"],
            snapshot=options["snapshot"],
            private_key=options["private_key"],
            survivor=options["survivor"],
            names=inventory.node_names(),
            silence={host: _why(look) for host, look in looks.items() if look.get("unreachable")},
        )
        seconds = time.time() - (options["looked_since"] or time.time())

        def repair(state: diagnosis.AllHosts, asked: recover.Ask) -> recover.Recovery:
            expired, expiring = certificates.check_looks(state)
            return recover.diagnose(wanted, state, asked, seconds, expired=expired, expiring=expiring)

        waived = causes.with_inherited(options["waivers"])
        if options["repaired"]:
            return _check_repair(options["repaired"], recover_outcome.found_by(repair(seen, ask), waived))
        if options["sources"]:
            read = reading.read(options, task_vars, seen, encrypted.passphrase_in(task_vars, self._templar))
            read = dataclasses.replace(read, looked_for_seconds=seconds, is_latest=options["sources"]["is_latest"])
            found = diagnosis.diagnose(wanted, seen, ask, read, repair)
        else:
            found = diagnosis.Diagnosis(repair(seen, ask))
        made, restore, lines = found.recovery, found.restore, []
        if found.not_restored and (options["apply"] or options["confirm"]):
            made.refusals.append(found.not_restored)
        if restore and not restore.refusals:
            charts_and_images.add_to_site(restore.built, inventory, restore.wanted, restore.seen, repairs=True)
            restore.refusals += restore.built.refusals
        if restore:
            made.refusals += restore.refusals if found.is_confirmed else ()
            others = {*restore.refusals} - {*made.refusals}
            lines = [
                *restore_report.lines(restore, time.time()),
                *report({*restore.warnings} - {*(made.after or build.Plan()).warnings}, others),
            ]
        if not found.is_confirmed:
            made.refusals += charts_and_images.of_site(
                inventory, wanted, seen, made.after or build.Plan(), repairs=True
            ).errors
        Display().display(recover.text(wanted, made, apply=options["apply"], restore=lines))
        planned = steps.of_repair(made)
        if restore and not restore.refusals and (found.is_confirmed or not options["apply"]):
            revision = f" with the revision {restore.source.revision}" if restore.source.path else ""
            texts = [f"use {restore.source.title}{revision}", *restore_report.steps(restore)]
            planned = (steps.Step(CLUSTER, text, rebuilds=True) for text in texts)
        run_notes.add(steps=[*map(vars, planned)])
        if made.refusals or not options["apply"]:
            command = advice.of_diagnosis(
                made, unfinished({host: look for host, look in seen.items() if look}, wanted.endpoint)
            )
            run_notes.add(next=command and vars(command))
        refuse(made.refusals if options["apply"] else ())
        result = answer(wanted, seen, made, ask, apply=options["apply"] and not self._task.check_mode)
        result |= _of_restore(found, inventory, wanted, seen, result)
        result["encryption"] = _encryption(inventory, seen, made, result["snapshot"])
        faults = recover_outcome.found_by(made, waived)
        if not options["apply"]:
            leave(made.refusals or faults.problems)
        elif not made.subjects(recover.RESTORE):  # a restore has done what was asked if the cluster works at its end
            leave(recover_outcome.beyond_repair(faults, made.skipped_hosts).problems)
            result["faults"] = dataclasses.asdict(faults) if faults and result["applied"] else {}
        return result


def _check_repair(first_result: Mapping[str, Any], after: recover_outcome.Faults) -> dict[str, Any]:
    """Compare a second diagnosis with the one from before the repair."""
    before = recover_outcome.Faults.from_dict(first_result["faults"])
    left = recover_outcome.left_by_repair(before, after, first_result["skipped_hosts"])
    leave(left.problems)
    return {"cases": [dataclasses.asdict(case) for case in recover_outcome.summary(before, left)]}


def _encryption(
    inventory: Inventory, seen: diagnosis.AllHosts, made: recover.Recovery, snapshot: str
) -> dict[str, Any]:
    control_planes = {host: seen.get(host) for host in sorted(inventory.groups["control_plane"])}
    host = next(iter(control_planes))
    key, warnings = snapshot_keys.of(
        *(inventory.value(host, name) for name in ("cluster_backup", "snapshot_public_key"))
    )
    for warning in warnings:
        Display().warning(str(warning))
    if key and made.actions:
        Display().display("The run encrypts the copies of etcd that it keeps, for the inventory's public keys.")
    return repair_copies.encryption(key, snapshot, made, control_planes)


def _of_restore(
    found: diagnosis.Diagnosis,
    inventory: Inventory,
    wanted: recover.Wanted,
    seen: diagnosis.AllHosts,
    result: Mapping[str, Any],
) -> dict[str, Any]:
    """The return values for the module cluster_restore."""
    restore, values = found.restore, {}
    looks = {host: look for host, look in seen.items() if look and host in inventory.with_kubelet}
    if restore and not restore.refusals:
        values["restore"] = restore_report.result(restore, time.time(), inventory.values(restore.data_host))
    if restore and found.is_confirmed and result["applied"]:
        values["restore"]["build"] = site.result(restore.wanted, restore.seen, restore.built)
        values["groups"] = result["groups"] | restore_report.groups(restore)
    elif found.returned_hosts.record and result["applied"]:
        open_records = {host for host, record in split_brain.records(looks).items() if record.get("unfinished")}
        told = looks.keys() if found.returned_hosts.hosts else open_records
        hosts = {host: restore_report.of_host(wanted, host, looks[host]) for host in told}
        values["returned"] = {"plan": {"record": found.returned_hosts.record}, "hosts": hosts}
        values["groups"] = {
            host: [*names, *["recover_record"] * (host in told)] for host, names in result["groups"].items()
        }
    return values


def _left_out(options: Mapping[str, Any]) -> list[Problem]:
    everyone = frozenset().union(*(options[group] for group in GROUPS))
    missing = sorted(everyone - frozenset(options["scope"]))
    if not missing:
        return []
    action = "Run without --limit. The run leaves out dead hosts by itself."
    return [Problem(CLUSTER, "--limit", f"{', '.join(missing)} left out", "all hosts", action, "HostLeftOut")]


def _why(look: Mapping[str, Any]) -> str:
    """The message of ssh, without Ansible's text around it."""
    message = " ".join(str(look.get("msg", "")).split())
    return re.split(r"\b(?:via|over) ssh: ", message)[-1].removeprefix("ssh: ").rstrip(".")[:160]


def answer(
    wanted: recover.Wanted,
    seen: Mapping[str, recover.Observation | None],
    made: recover.Recovery,
    ask: recover.Ask,
    *,
    apply: bool,
) -> dict[str, Any]:
    """The return values."""
    stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    return {
        "cluster_id": made.cluster_id,
        "ca": made.ca,
        "cases": [dataclasses.asdict(case) for case in sorted(made.cases)],
        "findings": [as_record(finding) for finding in made.findings],
        "actions": [dataclasses.asdict(action) for action in made.actions],
        "applied": apply,
        "api_host": made.api_host,
        "etcd_host": made.etcd_host,
        "members": made.subjects(recover.REMOVE_MEMBER),
        "nodes": made.subjects(recover.DELETE_NODE),
        "config_maps": _config_maps(wanted, seen, made),
        "snapshot": f"{constants.SNAPSHOTS}/{made.cluster_id}-{stamp}.db" if made.subjects(recover.SNAPSHOT) else "",
        "pod_ranges": made.small.pod_ranges,
        "endpoints": made.endpoints,
        "source": recover.FROM_SNAPSHOT if ask.snapshot else recover.FROM_DATA,
        "survivors": [dataclasses.asdict(survivor) for survivor in made.survivors],
        "skipped_hosts": sorted(made.skipped_hosts),
        "kept": sorted(made.kept),
        "places": places(wanted, seen),
        "groups": groups(wanted, made, ask, apply=apply, with_calico=restore_report.hosts_with_calico(seen)),
        "refusals": [str(problem) for problem in sorted(set(made.refusals))],
        "warnings_found": [str(problem) for problem in sorted(set(made.warnings))],
    }


def _config_maps(
    wanted: recover.Wanted, seen: Mapping[str, recover.Observation | None], made: recover.Recovery
) -> dict[str, Any]:
    """What the role control_plane_init needs to create them."""
    look = seen.get(made.api_host or "")
    if not made.subjects(recover.UPLOAD) or not look or not made.after:
        return {}
    return {
        "phases": made.subjects(recover.UPLOAD),
        "additions": Effective(wanted, seen).additions,
        "node_name": look.node_name,
        "address": look.address,
        "external_etcd": wanted.foreign_etcd or made.after.etcd.external(),
    }


def groups(
    wanted: recover.Wanted,
    made: recover.Recovery,
    ask: recover.Ask,
    *,
    apply: bool,
    with_calico: frozenset[str] = frozenset(),
) -> dict[str, list[str]]:
    """The groups of each host, by which plays select it. Without ``apply``, no play contacts a host."""
    everyone = wanted.control_plane | wanted.workers | wanted.load_balancers | wanted.etcd
    found: dict[str, set[str]] = {host: set() for host in sorted(everyone)}
    for host in made.skipped_hosts if apply else everyone:
        found[host].add(DEAD)
    for host in made.kept if apply else ():
        found[host].add(KEPT)
    for action in made.actions if apply else ():
        if action.on:
            found[action.on].add(_GROUPS[action.kind])
    if made.restores and apply and ask.snapshot and ask.private_key:
        found[made.restores].add("recover_open_snapshot")
    if made.restores and apply:
        hosts = everyone - made.skipped_hosts
        for group, members in {
            "recover_stop_api_server": wanted.control_plane,
            "recover_kubelets": wanted.control_plane | wanted.workers,
            "recover_pod_addresses": with_calico & (wanted.control_plane | wanted.workers),
            "recover_start_api_server": wanted.control_plane - recover.member_hosts(wanted),
        }.items():
            for host in hosts & members:
                found[host].add(group)
    return {host: sorted(names) for host, names in found.items()}


def places(wanted: recover.Wanted, seen: Mapping[str, recover.Observation | None]) -> dict[str, dict[str, str]]:
    """The name, URLs and data directory of each host's etcd member."""
    found = {}
    for host in sorted(recover.member_hosts(wanted)):
        look, settings = seen.get(host), wanted.etcd_of(host)
        if look:
            found[host] = {
                "name": look.node_name,
                "peer_url": membership.peer_url(look.address, settings.peer_port),
                "client_url": url("127.0.0.1", settings.client_port),
                "data_dir": recover.data_dir(wanted, host, look),
            }
    return found
