# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run does with each release, and why it refuses. Pure."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ansible.utils.vars import merge_hash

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

    def as_dict(self, kept_values: Mapping[str, Any] | None = None) -> dict[str, Any]:
        """Return the step without the release's values, which can be secret. See ``_overrides`` for the argument."""
        fields = {name: getattr(self.release, name) for name in ("name", "namespace", "version", "is_network")}
        if self.release.defaults:
            fields["defaults"] = self.release.defaults
        if above := _overrides(self.release, kept_values or {}):
            fields["overrides"] = above
        if self.release.early:
            fields["early"] = True
        return {**fields, "action": self.action, "digest": self.digest}


def installed(source: Observation) -> dict[str, Revision]:
    """Return the last revision of each release that a control plane has reported, without uninstalled ones."""
    revisions = {key: Revision(**fields) for key, fields in source.releases.get("revisions", {}).items()}
    return {key: revision for key, revision in revisions.items() if revision.status != UNINSTALLED}


def kept(wanted: Iterable[Release], revisions: Mapping[str, Revision]) -> list[Release]:
    """Return the releases, with each preset at its installed version. Only the user changes that version."""
    releases = []
    for release in wanted:
        revision = revisions.get(release.key)
        if release.follows and revision and revision.version:
            releases.append(presets.with_version(release, revision.version))
        else:
            releases.append(release)
    return releases


def _overrides(release: Release, kept_values: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values that Cilium keeps from its start beside another network, where the user has chosen none.

    The preset's own mode of IPAM would give each node the addresses of the former network, under running pods.
    """
    if not release.is_network or not kept_values:
        return {}
    chosen = {name: release.values[name] for name in kept_values if name in release.values}
    return dict(merge_hash(merge_hash(dict(kept_values), chosen), {"ipam": {"mode": kept_values["ipam"]["mode"]}}))


def decide(
    wanted: Iterable[Release],
    digests: Mapping[str, str],
    revisions: Mapping[str, Revision],
    missing: Mapping[str, Sequence[str]] | None = None,
) -> Iterator[Step]:
    """Yield the steps for these releases, in their order.

    Args:
        digests: by release, the digest of its chart with its values.
        revisions: the result of ``installed``.
        missing: the deleted objects of those releases for which a run restores them.
    """
    for release in wanted:
        revision, digest = revisions.get(release.key), digests.get(release.key, "")
        if release.state == ABSENT:
            if revision:
                yield Step(release, UNINSTALL, "its entry has state: absent")
        elif revision is None:
            yield Step(release, INSTALL, "not in the cluster yet", digest)
        elif revision.status != DEPLOYED:
            yield Step(release, REPAIR, f"revision {revision.number} has the status {revision.status}", digest)
        elif revision.digest != digest:
            yield Step(release, UPGRADE, _upgrade_reason(release, revision), digest)
        elif missing and missing.get(release.key):
            yield Step(release, REPAIR, f"it lacks {some(missing[release.key])}", digest)


def _upgrade_reason(release: Release, revision: Revision) -> str:
    if release.version and release.version.removeprefix("v") != revision.version.removeprefix("v"):
        return f"it has version {revision.version}"
    if revision.digest:
        return "its chart or its values have changed"
    return "another program has changed it"


def errors(steps: Sequence[Step], source: Observation) -> Iterator[Problem]:
    if error := source.releases.get("error"):
        action = "Run health.yml. Helm keeps its releases in Secrets."
        yield Problem(CLUSTER, "releases of Helm", f"an error ({error})", "their list", action, "NoAPIServer")
    for release in (step.release for step in steps if step.action == INSTALL):
        if release.is_network and source.network.get("objects") and not release.adopt:
            found, expected = "a pod network from manifests", "none, or the permission to take it over"
            action = (
                f"Set cluster_network_manifests again. Or set adopt: true in an entry {release.name} of cluster_charts."
            )
            yield Problem(CLUSTER, release.subject, found, expected, action, "FixedSetting")


def warnings(steps: Sequence[Step], source: Observation) -> Iterator[Problem]:
    revisions = installed(source)
    for step in steps:
        if step.action == UPGRADE and not revisions[step.release.key].digest:
            found = f"revision {revisions[step.release.key].number} of another program"
            action = "This run replaces its values. To keep them, remove the entry."
            yield Problem(CLUSTER, step.release.subject, found, "one of this inventory", action, "ChangedByHand")
    down = sorted(name for name, node in source.nodes.items() if not node["ready"])
    starts_pods = any(step.action != UNINSTALL for step in steps)
    # Without a working pod network, no node is Ready.
    lacks_network = any(step.release.is_network and step.action != UPGRADE for step in steps)
    if down and starts_pods and not lacks_network:
        action = "Helm waits for the pods of a DaemonSet on each node, and fails without them."
        yield Problem(CLUSTER, "nodes", f"{some(down)} not Ready", "Ready nodes for charts", action, "NodeNotReady")


def network_conflicts(release: Release, objects: Sequence[Any], wanted: Wanted, cni_bin_dir: str) -> list[Problem]:
    """Return the subnets and folders in the chart of a pod network that do not fit the cluster."""
    problems = pod_network.prepare(pod_network.MANIFEST, [(release.subject, objects)], wanted.pods, cni_bin_dir)[1]
    return [problem for problem in problems if problem.code == "ManifestConflict"]


def namesakes(wanted: Sequence[Release], revisions: Mapping[str, Revision]) -> Iterator[Problem]:
    """Warn of entries that may have the wrong namespace, because another one has a release with their name."""
    unlisted = sorted(revisions.keys() - {release.key for release in wanted})
    for release in wanted:
        if release.key in revisions:
            continue
        if same_name := [key for key in unlisted if key.partition("/")[2] == release.name]:
            found = f"none, but {some(same_name)}"
            action = "If you mean that one, correct the namespace of the entry. This run does not change it."
            yield Problem(CLUSTER, release.subject, found, "one in this namespace", action, "AmbiguousName")


def postponed(subject: str, names: Sequence[str], needed: str) -> list[Problem]:
    """Return the warning that a run with --limit leaves these charts or manifests out."""
    if not names:
        return []
    found, action = f"changes for {some(names)}", "They wait for a run without --limit."
    return [Problem(CLUSTER, subject, found, f"{needed} in the run", action, "HostLeftOut")]


def pool_conflicts(pool: Iterable[str], wanted: Wanted, hosts: Mapping[str, str]) -> Iterator[Problem]:
    """Find addresses that MetalLB would give to Services, although they are in use. ``hosts`` has addresses by name."""
    used = {**hosts, "the endpoint": https_json.split_endpoint(wanted.endpoint)[0]}
    if wanted.external_endpoint:
        used["the external endpoint"] = https_json.split_endpoint(wanted.external_endpoint)[0]
    if wanted.virtual_ip:
        used["the virtual IP"] = wanted.virtual_ip.address
    networks = {f"{name} ({text})": ipaddress.ip_network(text) for name, text in used.items() if is_address(text)}
    networks |= {f"the subnet {subnet}": subnet for subnet in (*wanted.pods, *wanted.services)}
    for text in pool:
        first, last = address_range(text)
        overlapping = sorted(
            name
            for name, network in networks.items()
            if network.version == first.version and int(network[0]) <= int(last) and int(first) <= int(network[-1])
        )
        if overlapping:
            found, action = f"{text}, which overlaps {some(overlapping)}", "Choose addresses that nothing else uses."
            yield Problem(CLUSTER, "cluster_metallb_addresses", found, "free addresses", action, "ConflictingVariables")
