# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run does with each entry of ``cluster_manifests``, and which charts it leaves to another tool. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.releases import DEPLOYED
from ansible_collections.kubeadm.ha.plugins.module_utils._manifests import record
from ansible_collections.kubeadm.ha.plugins.module_utils._manifests.change import Manifest

from .._input import pod_network
from .._input.charts.release import ABSENT, Release
from .._input.manifests.entry import Entry
from .._state.observation import Observation
from .charts import chart_steps

APPLY, COMPARE, REMOVE = "apply", "compare", "remove"

# These are the usual ones without a namespace. Only a cluster knows the scope of every kind.
_CLUSTER_KINDS = (
    "APIService",
    "CSIDriver",
    "ClusterRole",
    "ClusterRoleBinding",
    "CustomResourceDefinition",
    "IngressClass",
    "MutatingWebhookConfiguration",
    "Namespace",
    "PersistentVolume",
    "PriorityClass",
    "RuntimeClass",
    "StorageClass",
    "ValidatingWebhookConfiguration",
)


@dataclass(frozen=True)
class Step:
    """The change of one manifest. ``COMPARE`` also applies it, but finds a difference only after a change by hand."""

    name: str
    action: str
    reason: str
    digest: str


def is_handed_over(entry: Entry, cluster: Observation) -> bool:
    """Return whether an entry with ``once`` has been applied, so that runs leave it alone."""
    return entry.once and entry.state != ABSENT and bool(cluster.manifests.get("digests", {}).get(entry.name))


def is_chart_handed_over(release: Release, cluster: Observation) -> bool:
    """Return whether a chart with ``once`` has been installed, so that runs leave it alone.

    The record counts even without a release, because Argo CD needs no Secrets of Helm.
    """
    if not release.once or release.state == ABSENT:
        return False
    if release.key in cluster.manifests.get("charts", ()):
        return True
    revision = chart_steps.installed(cluster).get(release.key)
    return revision is not None and revision.status == DEPLOYED


def decide(manifests: Iterable[Manifest], cluster: Observation) -> Iterator[Step]:
    """Yield the step for each manifest. A manifest without objects is one with ``state: absent``."""
    for manifest in manifests:
        recorded = cluster.manifests.get("digests", {}).get(manifest.name)
        if not manifest.objects and recorded is None:
            continue
        if not manifest.objects:
            action, reason = REMOVE, "its entry has state: absent"
        elif recorded is None:
            action, reason = APPLY, "not in the cluster yet"
        elif not recorded:
            action, reason = APPLY, "an earlier run has not completed it"
        elif recorded != manifest.digest:
            action, reason = APPLY, "its objects have changed"
        else:
            action, reason = COMPARE, "the run undoes changes that were made by hand"
        yield Step(manifest.name, action, reason, manifest.digest)


def duplicates(manifests: Iterable[Manifest], network_objects: Collection[str]) -> Iterator[Problem]:
    """Find objects with two sources. These would undo each other's fields in each run."""
    sources = dict.fromkeys(network_objects, "the pod network")
    for manifest in manifests:
        subject = f"manifest {manifest.name}"
        for document in manifest.objects:
            namespace = document["metadata"].get("namespace") or manifest.namespace
            if document["kind"] in _CLUSTER_KINDS:
                namespace = ""
            name = pod_network.name({**document, "metadata": {**document["metadata"], "namespace": namespace}})
            if name in sources:
                found, action = f"{name}, also in {sources[name]}", "Remove one of them."
                yield Problem(CLUSTER, subject, found, "each object once", action, "InvalidManifest")
            sources[name] = subject


def unreadable_record(cluster: Observation) -> Iterator[Problem]:
    if error := cluster.manifests.get("error"):
        subject, action = f"ConfigMap kube-system/{record.NAME}", "Check the API, and undo any change by hand."
        yield Problem(CLUSTER, subject, f"an error ({error})", "the record of earlier runs", action, "ManifestFailed")


def lines(handed_over: Sequence[str]) -> Iterator[str]:
    if handed_over:
        yield f"Not applied again, because of once: {', '.join(handed_over)}"
