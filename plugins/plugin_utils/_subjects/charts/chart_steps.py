# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run does with each release, and why it refuses. Pure."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import https_json
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.releases import DEPLOYED, UNINSTALLED, Revision
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import is_address

from ..._input import pod_network
from ..._input.charts import presets
from ..._input.charts.chart_checks import address_range
from ..._input.charts.release import ABSENT, Release
from ..._input.wanted import Wanted
from ..._state.observation import Observation

INSTALL, UPGRADE, REPAIR, UNINSTALL = "install", "upgrade", "repair", "uninstall"


@dataclass(frozen=True)
class Step:
    """The change of one release."""

    release: Release
    action: str
    reason: str
    digest: str = ""

    def as_dict(self) -> dict[str, Any]:
        """Without the values, which can be secret."""
        of_release = {name: getattr(self.release, name) for name in ("name", "namespace", "version", "is_network")}
        of_release |= {"defaults": self.release.defaults} if self.release.defaults else {}
        of_release |= {"early": True} if self.release.early else {}
        return {**of_release, "action": self.action, "digest": self.digest}


def installed(source: Observation) -> dict[str, Revision]:
    """The releases that a control plane has reported."""
    found = {key: Revision(**one) for key, one in source.releases.get("revisions", {}).items()}
    return {key: one for key, one in found.items() if one.status != UNINSTALLED}


def kept(wanted: Iterable[Release], found: Mapping[str, Revision]) -> list[Release]:
    """The releases, of which presets have their installed version. Only the user changes that."""
    return [
        presets.with_version(one, found[one.key].version)
        if one.follows and one.key in found and found[one.key].version
        else one
        for one in wanted
    ]


def decide(
    wanted: Iterable[Release],
    digests: Mapping[str, str],
    found: Mapping[str, Revision],
    missing: Mapping[str, Sequence[str]] | None = None,
) -> Iterator[Step]:
    """The steps for these releases, in their order. ``digests`` has that of each chart with its values.

    ``missing`` has the deleted objects of those releases for which a run restores them.
    """
    for one in wanted:
        last, digest = found.get(one.key), digests.get(one.key, "")
        if one.state == ABSENT:
            yield from [Step(one, UNINSTALL, "its entry has state: absent")] if last else []
        elif last is None:
            yield Step(one, INSTALL, "not in the cluster yet", digest)
        elif last.status != DEPLOYED:
            yield Step(one, REPAIR, f"revision {last.number} has the status {last.status}", digest)
        elif last.digest != digest:
            reason = "its chart or its values have changed" if last.digest else "another program has changed it"
            is_other = one.version and one.version.removeprefix("v") != last.version.removeprefix("v")
            yield Step(one, UPGRADE, f"it has version {last.version}" if is_other else reason, digest)
        elif missing and missing.get(one.key):
            yield Step(one, REPAIR, f"it lacks {some(missing[one.key])}", digest)


def lines(steps: Sequence[Step]) -> list[str]:
    """For the printed plan."""
    rows = [
        (one.release.key, f"{one.action} {one.release.version * (one.action != UNINSTALL)}".strip(), one.reason)
        for one in steps
    ]
    widths = [max((len(row[column]) for row in rows), default=0) for column in (0, 1)]
    return ["Charts:"] * bool(rows) + [f"  {key:<{widths[0]}}  {what:<{widths[1]}}  {why}" for key, what, why in rows]


def errors(steps: Sequence[Step], source: Observation) -> Iterator[Problem]:
    if error := source.releases.get("error"):
        action = "Run health.yml. Helm keeps its releases in Secrets."
        yield Problem(CLUSTER, "releases of Helm", f"an error ({error})", "their list", action, "NoAPIServer")
    for one in (step.release for step in steps if step.action == INSTALL):
        if one.is_network and source.network.get("objects") and not one.adopt:
            found, expected = "a pod network from manifests", "none, or the permission to take it over"
            action = (
                f"Set cluster_network_manifests again. Or set adopt: true in an entry {one.name} of cluster_charts."
            )
            yield Problem(CLUSTER, one.subject, found, expected, action, "FixedSetting")


def warnings(steps: Sequence[Step], source: Observation) -> Iterator[Problem]:
    found = installed(source)
    for step in steps:
        if step.action == UPGRADE and not (last := found[step.release.key]).digest:
            what, action = (
                f"revision {last.number} of another program",
                "This run replaces its values. To keep them, remove the entry.",
            )
            yield Problem(CLUSTER, step.release.subject, what, "one of this inventory", action, "ChangedByHand")
    down = sorted(name for name, node in source.nodes.items() if not node["ready"])
    if (
        down
        and any(step.action != UNINSTALL for step in steps)
        and not any(step.release.is_network and step.action != UPGRADE for step in steps)
    ):
        action = "Helm waits for the pods of a DaemonSet on each node, and fails without them."
        yield Problem(CLUSTER, "nodes", f"{some(down)} not Ready", "Ready nodes for charts", action, "NodeNotReady")


def network_conflicts(release: Release, objects: Sequence[Any], wanted: Wanted, cni_bin_dir: str) -> list[Problem]:
    """The subnets and folders in the chart of a pod network that do not fit the cluster."""
    found = pod_network.prepare(pod_network.MANIFEST, [(release.subject, objects)], wanted.pods, cni_bin_dir)[1]
    return [problem for problem in found if problem.code == "ManifestConflict"]


def namesakes(wanted: Sequence[Release], found: Mapping[str, Revision]) -> Iterator[Problem]:
    """The warning that an entry may have the wrong namespace."""
    unlisted = sorted(found.keys() - {one.key for one in wanted})
    for one in (one for one in wanted if one.key not in found):
        if same := [key for key in unlisted if key.partition("/")[2] == one.name]:
            action = "If you mean that one, correct the namespace of the entry. This run does not change it."
            yield Problem(CLUSTER, one.subject, f"none, but {some(same)}", "this one", action, "AmbiguousName")


def postponed(subject: str, names: Sequence[str], needed: str) -> list[Problem]:
    """The warning that a run with --limit leaves these charts or manifests out."""
    found, action = f"changes for {some(names)}", "They wait for a run without --limit."
    return [Problem(CLUSTER, subject, found, f"{needed} in the run", action, "HostLeftOut")] * bool(names)


def pool_conflicts(pool: Iterable[str], wanted: Wanted, hosts: Mapping[str, str]) -> Iterator[Problem]:
    """Addresses that MetalLB would give to Services, although they are in use. ``hosts`` has addresses by name."""
    used = {**hosts, "the endpoint": https_json.split_endpoint(wanted.endpoint)[0]}
    if wanted.external_endpoint:
        used["the external endpoint"] = https_json.split_endpoint(wanted.external_endpoint)[0]
    used |= {"the virtual IP": wanted.virtual_ip.address} if wanted.virtual_ip else {}
    networks = {f"{name} ({text})": ipaddress.ip_network(text) for name, text in used.items() if is_address(text)}
    networks |= {f"the subnet {one}": one for one in (*wanted.pods, *wanted.services)}
    for text in pool:
        first, last = address_range(text)
        same = {name: one for name, one in networks.items() if one.version == first.version}
        if inside := sorted(
            name for name, one in same.items() if int(one[0]) <= int(last) and int(first) <= int(one[-1])
        ):
            found, action = f"{text}, which overlaps {some(inside)}", "Choose addresses that nothing else uses."
            yield Problem(CLUSTER, "cluster_metallb_addresses", found, "free addresses", action, "ConflictingVariables")
