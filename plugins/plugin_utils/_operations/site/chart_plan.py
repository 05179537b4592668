# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The charts in a plan of site.yml: read them, decide their steps, and check what Helm renders."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal

from ..._input.charts import presets
from ..._input.charts.release import ABSENT, Release
from ..._input.inventory import Inventory
from ..._input.wanted import Wanted
from ..._state import unfinished
from ..._state.findings import FAIL, Finding
from ..._state.observation import Observation
from ..._subjects.bundle import helm
from ..._subjects.bundle.store import Store
from ..._subjects.charts import chart_steps, preset_conflicts
from ..._subjects.network import dns_cache
from .content_plan import ContentPlan, hosts_left_out


def add_steps(
    content: ContentPlan,
    inventory: Inventory,
    wanted: Wanted,
    cluster: Observation,
    releases: Sequence[Release],
    store: Store,
) -> bool:
    """Add the steps for these releases, and return whether some of them have to wait for another run."""
    digests = _read_digests(content, releases, wanted)
    readable = [release for release in releases if release.key in digests or release.state == ABSENT]
    # Only the playbook that has begun with a release of the pod network goes on with it.
    if unfinished.network_upgrade(cluster) or unfinished.network_change(cluster):
        readable = [release for release in readable if not release.is_network]
    installed = chart_steps.installed(cluster)
    steps = list(chart_steps.decide(readable, digests, installed, preset_conflicts.missing(readable, cluster)))
    if needed_hosts := hosts_left_out(wanted, cluster, store):
        content.warnings += chart_steps.postponed("charts", [step.release.key for step in steps], needed_hosts)
        return bool(steps)

    content.errors += chart_steps.errors(steps, cluster)
    content.warnings += chart_steps.warnings(steps, cluster)
    content.warnings += chart_steps.namesakes(releases, installed)
    rendered, findings = _render(inventory, wanted, steps, store)
    content.add(findings, wanted)
    content.add((finding for step in steps for finding in preset_conflicts.conflicts(step, cluster, rendered)), wanted)
    content.add((finding for step in steps for finding in dns_cache.conflicts(step, wanted, cluster)), wanted)

    steps = [preset_conflicts.beside_others(step, cluster, rendered) for step in steps]
    kept_values = cluster.network.get("kept_values")
    content.charts = [
        {**step.as_dict(kept_values), "reason": step.reason, "is_new_cluster": not cluster.api_answers}
        for step in steps
    ]
    return False


def _read_digests(content: ContentPlan, releases: Sequence[Release], wanted: Wanted) -> dict[str, str]:
    """Return the digest of each release that is to be present. One that cannot be read gets an error instead."""
    digests = {}
    for release in releases:
        if release.state == ABSENT:
            continue
        content.warnings += presets.unsupported(release, release.version, wanted.version)
        try:
            digests[release.key] = helm.digest(release)
        except Refusal as refusal:
            content.errors += refusal.problems
    return digests


def _render(
    inventory: Inventory, wanted: Wanted, steps: Sequence[chart_steps.Step], store: Store
) -> tuple[preset_conflicts.Rendered, list[Finding]]:
    """Fetch Helm and the charts, and let Helm check the values. Return the objects of each release, and the faults."""
    rendered = {}
    findings: list[Finding] = []
    program = helm.Helm(inventory.cluster, store)
    for step in steps:
        if step.action == chart_steps.UNINSTALL:
            continue
        release = step.release
        try:
            objects = program.objects(release, str(wanted.version))
        except Refusal as refusal:
            # A chart can depend on objects of the cluster, which Helm does not see here.
            problems = [*map(_with_way_out, refusal.problems)] if release.is_default else refusal.problems
            findings += (Finding(FAIL, problem, ignorable=problem.code == helm.INVALID) for problem in problems)
            continue
        rendered[release.key] = objects
        if release.is_network:
            problems = chart_steps.network_conflicts(release, objects, wanted, inventory.cluster["cluster_cni_bin_dir"])
            findings += (Finding(FAIL, problem, ignorable=False) for problem in problems)
    return rendered, findings


def _with_way_out(problem: Problem) -> Problem:
    """Explain an error of the default release, for which the user has asked neither Helm nor a chart."""
    advice = "Helm installs kube-router for NetworkPolicy objects. See cluster_helm_url and cluster_network_policy."
    return replace(problem, action=f"{problem.action} {advice}")
