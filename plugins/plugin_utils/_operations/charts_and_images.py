# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of plans that reads files and servers: charts, manifests and the bundle."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, some
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version

from .._input import pod_network, variables
from .._input.charts import presets
from .._input.charts.release import ABSENT, Release
from .._input.inventory import Inventory
from .._input.manifests import reading
from .._input.wanted import Wanted
from .._state import unfinished
from .._state.findings import FAIL, WARN, Finding, each
from .._state.observation import Observation
from .._subjects import manifest_steps
from .._subjects.bundle import artifacts, helm, needs, verification
from .._subjects.bundle.store import Store
from .._subjects.charts import chart_steps as steps
from .._subjects.charts import preset_conflicts
from .._subjects.hosts import machine_checks
from .._subjects.network import dns_cache, proxy_move
from . import upgrade
from .network_upgrade import NetworkStep
from .site import build


@dataclass
class Supplies:
    """What a run does with charts and the bundle.

    Attributes:
        charts: the return value with this name.
        manifests: the return value with this name.
        images: by host, the archives of its images.
        lasting: the same without those that only the steps of an upgrade need.
        groups: by host, without the prefix of the playbook.
        lines: for the printed plan.
    """

    errors: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)
    charts: list[dict[str, Any]] = field(default_factory=list)
    manifests: dict[str, Any] = field(default_factory=dict)
    images: dict[str, list[str]] = field(default_factory=dict)
    lasting: dict[str, list[str]] = field(default_factory=dict)
    groups: dict[str, list[str]] = field(default_factory=dict)
    lines: list[str] = field(default_factory=list)

    def add(self, findings: Iterable[Finding], wanted: Wanted) -> None:
        listed = [*findings]
        errors, warnings = machine_checks.sort_out(listed, {one.problem.host for one in listed}, wanted.needs)
        self.errors += errors
        self.warnings += warnings


def _source(seen: Mapping[str, Observation | None], api_host: str | None) -> Observation:
    return seen.get(api_host or "") or Observation("", "")


def add_to_site(
    plan: build.Plan,
    inventory: Inventory,
    wanted: Wanted,
    seen: Mapping[str, Observation | None],
    *,
    repairs: bool,
    restores: bool = False,
) -> None:
    """Complete a plan of site.yml. A run that ``restores`` changes charts, unless one of them would stop it."""
    made = of_site(inventory, wanted, seen, plan, repairs=repairs and not restores)
    if restores and made.errors:
        plan.warnings += [
            replace(one, action=f"{one.action} Charts and manifests wait for site.yml.") for one in made.errors
        ]
        made = of_site(inventory, wanted, seen, plan, repairs=True)
    plan.refusals += made.errors
    plan.warnings += made.warnings
    plan.charts, plan.images, plan.supply_lines = made.charts, made.images, made.lines
    plan.manifests = made.manifests
    for host, groups in plan.groups.items():
        is_node = plan.steps[host].role in (build.CONTROL_PLANE, build.WORKER)
        groups += [f"plan_{name}" for name in (*made.groups.get(host, ()), *["charts"] * bool(made.charts and is_node))]
        if made.manifests and plan.steps[host].role == build.CONTROL_PLANE:
            groups.append("plan_manifests")
            if any(step["early"] for step in made.manifests["steps"]):
                groups.append("plan_early_manifests")


def of_site(
    inventory: Inventory, wanted: Wanted, seen: Mapping[str, Observation | None], plan: build.Plan, *, repairs: bool
) -> Supplies:
    """For a plan of site.yml. If the run ``repairs`` a cluster, it changes no chart, so that none can stop it."""
    made, source = Supplies(), _source(seen, build.choose_api_host(build.nodes_of(wanted, seen), wanted.control_plane))
    releases = steps.kept(wanted.charts, steps.installed(source))
    made.warnings += pod_network.outdated(inventory.cluster, source.network)
    for work in unfinished.network_upgrade(source):
        made.add(each(WARN if repairs else FAIL, work.problems), wanted)
    if plan.api_host and not source.api_answers and not repairs:
        made.warnings += proxy_move.new_calico(wanted, inventory.cluster)
    changing = [host for host, step in plan.steps.items() if not step.prepared]
    needs_store = releases or inventory.manifests or inventory.cluster["cluster_bundle"]
    try:
        store = Store.of(inventory.cluster) if needs_store else None
    except Refusal as refusal:
        return Supplies(refusal.problems)
    waiting = repairs
    if store and plan.api_host and not repairs:
        made.errors += steps.pool_conflicts(inventory.cluster["cluster_metallb_addresses"], wanted, plan.addresses)
        made.add(preset_conflicts.taken_ports(wanted, seen), wanted)
        managed = [release for release in releases if not manifest_steps.is_chart_handed_over(release, source)]
        waiting = _charts(made, inventory, wanted, source, managed, store)
        waiting |= _manifests(made, inventory, wanted, source, store)
    if store and not store.online:
        # The images of a postponed chart may differ from those that run.
        _bundle(
            made, inventory, wanted, seen, store, changing, needs.Ask({}, [wanted.version], releases=releases), source
        )
        made.groups = {
            host: [one for one in groups if one != "old_images" or not waiting] for host, groups in made.groups.items()
        }
    return made


def _charts(
    made: Supplies, inventory: Inventory, wanted: Wanted, source: Observation, releases: Sequence[Release], store: Store
) -> bool:
    """Add the steps. Return whether they have to wait for another run."""
    digests = {}
    for one in (one for one in releases if one.state != ABSENT):
        made.warnings += presets.unsupported(one, one.version, wanted.version)
        try:
            digests[one.key] = helm.digest(one)
        except Refusal as refusal:
            made.errors += refusal.problems
    readable = [one for one in releases if one.key in digests or one.state == ABSENT]
    if unfinished.network_upgrade(source):  # only upgrade.yml goes on with a release that may have failed
        readable = [one for one in readable if not one.is_network]
    decided = [*steps.decide(readable, digests, steps.installed(source), preset_conflicts.missing(readable, source))]
    if needed := _left_out(wanted, source, store):
        made.warnings += steps.postponed("charts", [step.release.key for step in decided], needed)
        return bool(decided)
    made.errors += steps.errors(decided, source)
    made.warnings += [*steps.warnings(decided, source), *steps.namesakes(releases, steps.installed(source))]
    rendered, findings = _rendered(inventory, wanted, decided, store)
    made.add(findings, wanted)
    made.add((one for step in decided for one in preset_conflicts.conflicts(step, source, rendered)), wanted)
    made.add((one for step in decided for one in dns_cache.conflicts(step, wanted, source)), wanted)
    decided = [preset_conflicts.beside_others(step, source, rendered) for step in decided]
    made.charts = [{**step.as_dict(), "is_new_cluster": not source.api_answers} for step in decided]
    made.lines += steps.lines(decided)
    return False


def _left_out(wanted: Wanted, source: Observation, store: Store) -> str:
    """Return the hosts that a run with --limit lacks for charts and manifests, as text."""
    if not source.api_answers:
        return ""
    if store.online:
        return "" if wanted.scope & wanted.control_plane else "a control plane"
    # Nodes that the run leaves out would not get the images of a bundle.
    return "" if wanted.scope >= wanted.control_plane | wanted.workers else "all nodes"


def _manifests(made: Supplies, inventory: Inventory, wanted: Wanted, source: Observation, store: Store) -> bool:
    """Add the steps. Return whether they have to wait for another run."""
    once = [release for release in wanted.charts if release.once and release.state != ABSENT]
    handed_over = [release.subject for release in once if manifest_steps.is_chart_handed_over(release, source)]
    if inventory.manifests or once:
        made.errors += manifest_steps.unreadable_record(source)
    manifests = []
    for entry in inventory.manifests:
        if manifest_steps.is_handed_over(entry, source):
            handed_over.append(f"manifest {entry.name}")
            continue
        try:
            manifests.append(reading.read(entry, inventory.reader(), store.manifest))
        except Refusal as refusal:
            made.errors += refusal.problems
    made.errors += manifest_steps.duplicates(manifests, wanted.network_objects)
    decided = list(manifest_steps.decide(manifests, source))
    if needed := _left_out(wanted, source, store):
        changing = [step.name for step in decided if step.action != manifest_steps.COMPARE]
        made.warnings += steps.postponed("manifests", changing, needed)
        return bool(changing)
    made.lines += manifest_steps.lines(decided, handed_over)
    recorded = set(source.manifests.get("charts", ()))
    charts = (recorded - {release.key for release in wanted.charts}) | {release.key for release in once}
    if decided or charts != recorded:
        early = {entry.name for entry in inventory.manifests if entry.early and entry.state != ABSENT}
        made.manifests = {
            "steps": [{**vars(step), "early": step.name in early} for step in decided],
            "charts": sorted(charts),
            "changes_charts": charts != recorded,
            "is_new_cluster": not source.api_answers,
        }
    return False


def _rendered(
    inventory: Inventory, wanted: Wanted, decided: Sequence[steps.Step], store: Store
) -> tuple[preset_conflicts.Rendered, list[Finding]]:
    """Fetch Helm and the charts, and let Helm check the values."""
    rendered = {}
    findings: list[Finding] = []
    program = helm.Helm(inventory.cluster, store)
    for release in (step.release for step in decided if step.action != steps.UNINSTALL):
        try:
            objects = rendered[release.key] = program.objects(release, str(wanted.version))
        except Refusal as refusal:
            # A chart can depend on objects of the cluster, which Helm does not see here.
            findings += (Finding(FAIL, one, ignorable=one.code == helm.INVALID) for one in refusal.problems)
            continue
        if release.is_network:
            found = steps.network_conflicts(release, objects, wanted, inventory.cluster["cluster_cni_bin_dir"])
            findings += (Finding(FAIL, one, ignorable=False) for one in found)
    return rendered, findings


def of_upgrade(
    inventory: Inventory,
    wanted: Wanted,
    seen: Mapping[str, Observation | None],
    plan: upgrade.Upgrade,
    network: NetworkStep | None = None,
) -> Supplies:
    """For a plan of upgrade.yml, which changes no other chart than that of the pod network."""
    made, source = Supplies(), _source(seen, plan.api_host)
    found = steps.installed(source)
    if network and network.chart:  # the warnings and the bundle concern the release after this step
        key = f"{network.namespace}/{network.chart['name']}"
        found[key] = replace(found[key], version=network.chart["version"])
    elif network:
        source = replace(source, network={})
    made.warnings += pod_network.outdated(inventory.cluster, source.network)
    for one in (one for one in wanted.charts if one.key in found and one.state != ABSENT):
        made.warnings += presets.unsupported(one, found[one.key].version, wanted.version)
    if not inventory.cluster["cluster_bundle"]:
        return made
    try:
        store = Store.of(inventory.cluster)
    except Refusal as refusal:
        return Supplies(refusal.problems)
    between: list[Version] = [one for one in plan.path if one != wanted.version]
    etcd_images = {host: [image] for host, image in plan.etcd_images.items()}
    ask = needs.Ask({}, [wanted.version], between, steps.kept(wanted.charts, found), etcd_images=etcd_images)
    changing = {*plan.kubelets, *plan.order.later, *plan.etcd, *(host for hosts in plan.rounds for host in hosts)}
    if network:
        changing.update(plan.names)
    _bundle(made, inventory, wanted, seen, store, changing, ask, source)
    if plan.path and (others := sorted(wanted.workers - wanted.scope)):
        expected = "all nodes in the run, because each needs the new image of kube-proxy"
        action = "Run without --limit. upgrade_batch sets how many workers are upgraded at once."
        made.add(
            [Finding(FAIL, Problem(CLUSTER, "--limit", f"{some(others)} left out", expected, action, "HostLeftOut"))],
            wanted,
        )
    return made


def _bundle(
    made: Supplies,
    inventory: Inventory,
    wanted: Wanted,
    seen: Mapping[str, Observation | None],
    store: Store,
    changing: Collection[str],
    ask: needs.Ask,
    source: Observation,
) -> None:
    if conflicts := variables.merge(verification.conflicts(inventory), inventory.with_kubelet):
        made.errors += conflicts
        return
    looks = {host: look for host in sorted(wanted.scope) if (look := seen.get(host))}
    platforms: dict[str, list[artifacts.Platform]] = {
        host: [verification.platform_of(look)] for host, look in looks.items()
    }
    network = pod_network.kept_for(inventory.cluster, source.network) or str(wanted.version)
    listed = needs.collect(inventory, replace(ask, platforms=platforms, networks=[network]), store)
    supply = verification.check(inventory, store, listed, looks, changing)
    # The list of images needs each chart, too. One error for each is enough.
    codes = (helm.INVALID, helm.UNREADABLE)
    broken = {one.subject for one in made.errors if one.code in codes}
    made.add(
        (one for one in supply.findings if one.problem.code not in codes or one.problem.subject not in broken), wanted
    )
    made.images, made.lasting, made.groups = supply.images, supply.lasting, supply.groups
    made.lines += verification.lines(store, supply)
