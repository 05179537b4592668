# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of an upgrade: prints it, and returns it for the next plays."""

from __future__ import annotations

import datetime
import time
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import drain_order, rolling, rules, run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import (
    CLUSTER_OPTIONS,
    PlanAction,
    cluster_state,
    refuse,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import hooks, snapshot_keys, variables
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import charts_and_images, default_enforcer
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.effective import entry
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import (
    network_upgrade,
    new_version,
    rollback,
    upgrade,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade.protections import (
    encryption,
    etcd_protection,
    kubelets,
    network_policies,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade.protections import plan as protections
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import in_force
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.unfinished import unfinished
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.store import Store
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import audit_policy
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import runtime_support


class ActionModule(PlanAction):
    """See plugins/modules/internal/upgrade_plan.py for options and return values."""

    OPTIONS = {
        **CLUSTER_OPTIONS,
        "observation": {"type": "str", "required": True},
        "versions": {"type": "list", "elements": "str", "default": []},
        "batch": {"type": "str", "default": "1"},
        "max_nodes": {"type": "str", "default": ""},
        "etcd_image": {"type": "str", "default": ""},
        "network": {"type": "bool", "default": False},
        "decide": {"type": "bool", "default": True},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory = Inventory(options, task_vars, self._templar)
        releases, problems = releases_of(options["versions"])
        files, wrong = hooks.read(inventory, options["scope"], self._loader)
        wanted, seen = cluster_state(inventory, options, task_vars, problems + wrong)
        wanted = default_enforcer.kept(wanted, seen)
        if inventory.cluster["cluster_bundle"]:
            try:
                releases = {one.minor: one for one in reversed(Store.of(inventory.cluster).releases())} | releases
            except Refusal as refusal:
                refuse(refusal.problems)
        made = upgrade.decide(
            wanted, seen, upgrade.Ask(releases, options["batch"], options["etcd_image"], options["max_nodes"])
        )
        if not options["decide"]:
            return {"api_host": made.api_host, "between": made.between}
        names = {host: made.names[host] for host in wanted.scope & made.names.keys()}
        made.refusals += drain_order.without_file(seen.get(made.api_host), names, files)
        looks = {host: look for host, look in seen.items() if look}
        state, network = State(wanted, seen), None
        if made.api_host:
            network = network_upgrade.add_to_plan(made, inventory, state, is_requested=options["network"])
            made.protections = _protections(inventory, task_vars, state, made)
            made.refusals += made.protections.refusals
            wanted = network_policies.wanted_after(wanted, made.protections)
        supplied = charts_and_images.of_upgrade(inventory, wanted, seen, made, network)
        made.refusals += supplied.errors
        made.warnings += supplied.warnings
        made.warnings += runtime_support.warnings(wanted, seen, datetime.date.today())
        stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        # site.yml refuses to run in the middle of an upgrade. And a new runtime can need other settings.
        can_wait = not made.runtimes and not wanted.needs.ignores(rules.WAITING) and not unfinished(looks)
        waiting = variables.merge(rules.before_upgrade(seen, {*made.kubelets, *made.etcd}, str(made.current)), seen)
        (made.refusals if can_wait else made.warnings).extend(waiting)
        public_key, warnings = _public_key(inventory, made.api_host) if made.api_host else ("", [])
        made.warnings += warnings
        inventories = task_vars.get("ansible_inventory_sources", ())
        back = rollback.of(wanted, looks, made, stamp, inventories, encrypted=bool(public_key))
        if back.advice and options["network"]:
            back = replace(back, advice=f"{network_upgrade.BEFORE_ROLLBACK}\n{back.advice}")
        lines = [upgrade.text(wanted, made), *supplied.lines * (not made.refusals)]
        if options["network"] and not made.refusals:
            lines += network_upgrade.unchanged_lines(made, state, network)
        if made.affects_etcd(wanted) and not made.refusals:
            lines += rollback.lines(back)
        # In check mode, no snapshot is taken.
        Display().display("\n".join([*lines, *filter(None, [not self._task.check_mode and back.advice])]))
        refuse(made.refusals)
        result = answer(wanted, seen, made, options["batch"], apply=not self._task.check_mode)
        result |= {"snapshot": back.snapshot, "snapshot_hosts": back.hosts, "rollback": back.advice}
        result |= {"snapshot_public_key": public_key, "obsolete_snapshots": back.obsolete}
        result |= {"hooks": {host: files[host] for host in files if host in made.names}}
        result |= {"questions": new_version.questions(looks, made.api_host, made.path, made.rounds)}
        pulls = new_version.pulls(looks[made.api_host], made.path, made.rounds, made.kubelets)
        result |= {"network": vars(network) if network else {}}
        if network:
            run_notes.add(charts=[network.chart.get("digest")])
            pulls |= {host: [*network.images, *pulls.get(host, ())] for host in made.network_hosts}
        result |= {"pulls": {} if inventory.cluster["cluster_bundle"] else pulls}
        run_notes.write("turns", **({} if self._task.check_mode else result["turns"]))
        for host, names in () if self._task.check_mode else supplied.groups.items():
            result["groups"][host] += [
                f"upgrade_{name}" for name in names if name != "old_images" or host not in made.order.later
            ]
        return {**result, "images": supplied.images, "lasting_images": supplied.lasting}


def _protections(
    inventory: Inventory, task_vars: Mapping[str, Any], state: State, made: upgrade.Upgrade
) -> protections.Protections:
    """Decide which of the protections of a new cluster this run brings."""
    wanted = replace(state.wanted, details=inventory.details(task_vars["groups"]))
    state = State(in_force.settled(wanted, state.seen), state.seen)
    offers = [
        etcd_protection.offer(state),
        encryption.offer(state, made),
        network_policies.offer(inventory, state, made),
        *kubelets.offers(state, made, made.kubelets),
    ]
    return protections.decide(offers, continues=bool(unfinished(state.answered)))


def _public_key(inventory: Inventory, host: str) -> tuple[str, list[Problem]]:
    given = inventory.value(host, "snapshot_public_key")
    keys, warnings = snapshot_keys.of(inventory.value(host, "cluster_backup"), given)
    return keys, warnings + inventory.problems_of("snapshot_public_key")


def releases_of(texts: list[str]) -> tuple[dict[int, versions.Version], list[Problem]]:
    """The first release of each minor version, and the problems of the list."""
    found: dict[int, versions.Version] = {}
    problems = []
    for text in texts:
        try:
            version = versions.parse(text)
        except ValueError:
            expected = "releases of the form 1.x.y"
            problem = Problem(CLUSTER, "upgrade_versions", repr(text), expected, "Correct it.", "InvalidVariable")
            problems.append(problem)
            continue
        found.setdefault(version.minor, version)
    return found, problems


def answer(
    wanted: Wanted, seen: Mapping[str, Observation | None], made: upgrade.Upgrade, batch: str, *, apply: bool
) -> dict[str, Any]:
    """The return values, for the next plays."""
    return {
        **rolling.answer(wanted, seen, made),
        "began_at": time.time(),
        "current": str(made.current or ""),
        "path": [str(version) for version in made.path],
        "kubelets": made.kubelets,
        "runtimes": {host: wanted.runtime_of(host).version for host in made.runtimes},
        "etcd_hosts": {
            host: {"node_name": look.node_name, "address": look.address, "before": before}
            for host, before in made.etcd.items()
            if (look := seen[host])
        },
        "etcd_images": made.etcd_images,
        "kube_vip": made.kube_vip,
        "protections": made.protections.result(),
        "files": {
            host: [entry(audit_policy.FILE)] for host, look in seen.items() if look and audit_policy.is_former(look)
        },
        "batch": batch,
        "groups": groups(wanted, made, apply=apply),
    }


def groups(wanted: Wanted, made: upgrade.Upgrade, *, apply: bool) -> dict[str, list[str]]:
    """The groups of each host in scope, by which plays select it. Without ``apply``, there are none."""
    found: dict[str, list[str]] = {host: [] for host in sorted(wanted.scope)}
    if not apply:
        return found
    for number, hosts in enumerate(made.rounds, start=1):
        for host in hosts:
            found[host].append(f"upgrade_round_{number}")
    for group, hosts in (("upgrade_old_etcd", made.etcd_images), ("upgrade_etcd", made.etcd)):
        for host in hosts:
            # A play runs on the hosts of its first group first.
            found[host].append(f"{group}_last" if host == [*hosts][-1] else group)
    for host in made.network_hosts:
        found[host].append("upgrade_network_last" if host in wanted.control_plane else "upgrade_network_first")
    for host in made.kube_vip:
        found[host].append("upgrade_kube_vip")
    for host in made.runtimes:
        found[host].append("upgrade_runtime")
    if made.affects_etcd(wanted):
        found[min(found)].append("upgrade_snapshot")
    for host in made.kubelets:
        found[host].append("upgrade_control_plane" if host in wanted.control_plane else "upgrade_workers")
    # Also without other steps, because a run may have been interrupted just before this one.
    for host in wanted.control_plane & wanted.scope:
        if made.names.get(host) in made.nodes:
            found[host].append("upgrade_static_pods")
    for host, names in found.items():
        names += made.protections.groups(host)
    found[min(found)].append("upgrade_end")
    return found
