# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of site.yml: collects the state of the hosts, prints the plan, and returns it for the next plays."""

from __future__ import annotations

import datetime
import hashlib
import time
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import MANY, report
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import (
    CLUSTER_OPTIONS,
    UNCHANGED,
    PlanAction,
    gather,
    input_problems,
    module_errors,
    refuse,
    refuse_self_hosted,
    registered,
    wanted_of,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.steps import of_site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import cluster_input, hooks, pod_network
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import GROUPS, Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import (
    build,
    charts_and_images,
    default_enforcer,
    kubespray,
    site,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import profile_steps as steps
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import in_force
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import downloads, manifests
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import certificates, settings
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import runtime_support, selinux, size

COLLECTION = Path(__file__).resolve().parents[3]
RESTORED = "The data is restored, and one control plane runs. Correct this, and run the same command again."


class ActionModule(PlanAction):
    """See plugins/modules/internal/cluster_plan.py for options and return values."""

    OPTIONS = CLUSTER_OPTIONS

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if not options["scope"] and not options["control_plane"]:
            refuse(cluster_input.no_control_plane(task_vars["groups"]))
        inventory = Inventory(options, task_vars, self._templar)
        refuse(size.check(inventory))
        problems = input_problems(inventory, first=options["observation"] is None)
        problems += cluster_input.check_dead(task_vars["groups"], GROUPS)
        errors, warnings = inventory.unused_groups(task_vars["groups"])
        if (problems or errors) and (lines := report([*warnings, *inventory.misspelt()])):
            Display().display("\n".join(lines))  # they can be the cause
        refuse(problems + errors)
        if options["observation"] is None:
            return _questions(inventory, task_vars.get("inventory_dir"))
        wanted = replace(wanted_of(options, inventory), details=inventory.details(task_vars["groups"]))
        seen, looks = gather(options, task_vars), registered(options, task_vars)
        refuse_self_hosted([*looks.values(), *options["outside_scope"]])
        failed = module_errors({host: look for host, look in looks.items() if look.get("failed")})
        expired, expiring = certificates.check_looks({host: seen[host] for host in looks})
        seconds = time.time() - (options["looked_since"] or time.time())
        recorded = next((look.network for look in seen.values() if look and look.network), {})
        if kept := pod_network.kept_for(inventory.cluster, recorded):
            objects, problems = manifests.load(
                {**inventory.cluster, "cluster_kubernetes_version": kept}, inventory.folder
            )
            refuse(problems)
            wanted = replace(wanted, network_objects=frozenset(map(pod_network.name, objects)))
        alone = "recover_made" not in task_vars
        confirmed = not alone and bool(self._templar.template(task_vars.get("recover_confirm")))
        if alone:
            wanted = kubespray.confirming(wanted, seen, str(self._templar.template(task_vars.get("take_over_confirm"))))
        else:
            wanted = replace(wanted, details=replace(wanted.details, recovers=True, only_repairs=not confirmed))
        # The command of a restore is repeated until the cluster has all that the inventory has.
        restores = confirmed and any(look and look.etcd.restore for look in seen.values())
        has_begun = bool(task_vars["groups"].get("restore_hosts"))
        if has_begun:
            wanted = replace(wanted, details=replace(wanted.details, confirmed_endpoint=wanted.endpoint))
        wanted = default_enforcer.for_site(inventory, wanted, seen)
        wanted = in_force.settled(wanted, seen, recovers=not alone)
        made = site.make(wanted, seen, seconds, failed=failed, expired=expired, expiring=expiring, takes_over=alone)
        charts_and_images.add_to_site(made, inventory, wanted, seen, repairs=not alone, restores=restores)
        if has_begun:  # the run has prepared the hosts, and records that at its end
            made.steps = {
                host: replace(one, prepared=True, reason=one.reason.split(";")[0]) for host, one in made.steps.items()
            }
            # Its pods have only just started. The run verifies cluster DNS at its end.
            made.warnings = [one for one in made.warnings if one.subject != "cluster DNS"]
        if alone:  # only the operations that run the hooks refuse them
            nodes = wanted.scope & (wanted.control_plane | wanted.workers)
            made.warnings += hooks.read(inventory, nodes, self._loader)[1]
        if alone:  # not among the checks that the health report shares, where a warning can fail the run
            made.warnings += runtime_support.warnings(wanted, seen, datetime.date.today())
        made.security_lines += selinux.lines(_chosen_selinux(inventory, made), seen)
        Display().display(site.text(wanted, made))
        refuse(made.refusals, RESTORED if has_begun else UNCHANGED)
        if alone:
            digests = [step["digest"] for step in (*made.charts, *made.manifests.get("steps", ()))]
            run_notes.add(steps=[*map(vars, of_site(made))], charts=digests)
        network = {"kept_for": kept, "is_chart": pod_network.is_chart(inventory.cluster)}
        if default_enforcer.is_recorded(wanted, seen):
            network["enforcer"] = True
        if recorded.get("paused"):  # only upgrade.yml goes on with a release that may have failed
            network["paused"] = True
        return {**site.result(wanted, seen, made), "network": network}


def _chosen_selinux(inventory: Inventory, made: build.Plan) -> dict[str, str | None]:
    """What the inventory says about SELinux, for each node and etcd host that the run prepares."""
    return {
        host: inventory.value(host, "preflight_selinux") or inventory.value(host, "cluster_selinux")
        for host in inventory.with_kubelet
        if "plan_prepare" in made.groups.get(host, ())
    }


def _questions(inventory: Inventory, inventory_dir: str | None) -> dict[str, Any]:
    """The return values without an observation: what ``node_info`` has to look at."""
    objects, problems = manifests.load(inventory.cluster, inventory_dir)
    refuse(
        problems
        + manifests.read_all(inventory.manifests_of_role(), inventory_dir, inventory.cluster["cluster_bundle"])[1]
    )
    run_notes.add(goal=inventory.digest(objects))
    return {
        "checked_at": time.time(),
        "endpoint": inventory.cluster["cluster_control_plane_endpoint"],
        "local_proxy": inventory.local_proxy,
        "collection": collection_digest(),
        "external_etcd": external_etcd.question(inventory.cluster),
        "flags": settings.new_flags(inventory.applied["cluster_configuration"]),
        "security": steps.question(inventory.profile, inventory.applied["cluster_configuration"]),
        "network_objects": sorted(map(pod_network.name, objects)),
        "virtual_ip_hosts": inventory.virtual_ip_hosts(),
        "releases": [one.key for one in inventory.charts],
        "look": {
            "version": inventory.cluster["cluster_kubernetes_version"],
            **{group: sorted(inventory.groups[group]) for group in ("control_plane", "etcd")},
            "with_plan": inventory.scope[:MANY],
        },
        "outside": inventory.outside(),
        "downloads": {host: downloads.needed(inventory, host) for host in inventory.scope},
    }


def collection_digest(collection: Path = COLLECTION) -> str:
    """A digest of all files of the collection that can change the preparation of a host."""
    digest = hashlib.sha256()
    for folder in ("plugins/module_utils", "plugins/modules", "roles"):
        for path in sorted((collection / folder).rglob("*")):
            if path.is_file() and path.suffix != ".pyc":
                digest.update(f"{path.relative_to(collection)}\0".encode() + path.read_bytes())
    return digest.hexdigest()
