# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of artifacts.yml and bundle.yml, and their list of artifacts as text and as JSON."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import (
    CLUSTER,
    Problem,
    Refusal,
    without_secrets,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import static_pod as etcd_pod
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find, show

from ..._input.declared.index import VARIABLES
from ..._input.inventory import Inventory
from ..._subjects.bundle import artifacts, debs, needs
from ..._subjects.bundle.artifacts import Artifact, Platform
from ..._subjects.hosts import machine_checks
from ..upgrade import upgrade

_SUPPORTED = tuple(f"{name}-{number}" for name, numbers in machine_checks.SYSTEMS.items() for number in numbers)
SYSTEMS = tuple(dict.fromkeys((*debs.SUITES, *_SUPPORTED)))


def _invalid(variable: str, value: Any, expected: str) -> Problem:
    return Problem(CLUSTER, variable, show(value), expected, "Correct it.", "InvalidVariable")


def check(options: Mapping[str, Any], target: Version) -> Iterator[Problem]:
    """Check the options of a bundle for this version of Kubernetes."""
    for name, choices in (("systems", SYSTEMS), ("architectures", VARIABLES["cluster_architecture"].choices)):
        for value in options[name]:
            if value not in choices:
                yield _invalid(f"bundle_{name}", value, f"one of {', '.join(choices)}")
    if options["upgrade_from"]:
        start = versions.find(options["upgrade_from"])
        if not start or not Version(versions.OLDEST_MINOR, 0) <= start <= target:
            expected = f"a release of the form 1.x.y, up to {target}"
            yield _invalid("bundle_upgrade_from", options["upgrade_from"], expected)
    for version in options["versions"]:
        if not versions.find(version):
            yield _invalid("upgrade_versions", version, "releases of the form 1.x.y")
    for system, lines in options["sources"].items():
        if system not in SYSTEMS or not _is_sources_list(lines):
            found, expected = f"another form for {show(system)}", "lines of a sources.list, by system"
            yield Problem(CLUSTER, "bundle_sources", found, expected, "Correct it.", "InvalidVariable")


def _is_sources_list(lines: object) -> bool:
    return isinstance(lines, list) and all(re.fullmatch(r"deb [^\n]+", str(line)) for line in lines)


def to_request(inventory: Inventory, options: Mapping[str, Any], newest_release: Callable[[int], str]) -> needs.Request:
    """Return the platforms, versions and charts that the bundle is for. The options must have passed ``check``.

    ``newest_release`` returns the last release of a minor version.
    """
    target = versions.parse(inventory.cluster["cluster_kubernetes_version"])
    start = versions.find(options["upgrade_from"]) or target
    between = _releases_between(start, target, options["versions"], newest_release)

    def platforms(host: str) -> list[Platform]:
        architectures = options["architectures"] or [inventory.value(host, "cluster_architecture") or "amd64"]
        return [Platform(system, architecture) for system in options["systems"] for architecture in architectures]

    # A cluster keeps the presets and the pod network of the version with which it was built.
    older_cluster = {**inventory.cluster, "cluster_kubernetes_version": str(start)}
    releases = list(inventory.charts)
    releases += [release for release in inventory.charts_of(older_cluster) if release not in inventory.charts]
    return needs.Request(
        platforms={host: platforms(host) for host in inventory.scope},
        versions=sorted({start, target}),
        between=between,
        releases=releases,
        networks=sorted({str(start), str(target)}),
        etcd_images=_etcd_images(inventory, start, target, options["etcd_image"]),
    )


def _releases_between(
    start: Version, target: Version, upgrade_versions: Sequence[str], newest_release: Callable[[int], str]
) -> list[Version]:
    """Return a release for each minor version on the way: the first that the user names, or else the newest one."""
    named: dict[int, Version] = {}
    for version in map(versions.parse, upgrade_versions):
        named.setdefault(version.minor, version)
    releases, unknown_minors = [], []
    for minor in range(start.minor + 1, target.minor):
        if release := named.get(minor) or versions.find(newest_release(minor)):
            releases.append(release)
        else:
            unknown_minors.append(minor)
    if unknown_minors:
        raise Refusal(upgrade.missing_releases(unknown_minors))
    return releases


def _etcd_images(inventory: Inventory, start: Version, target: Version, user_image: str) -> dict[str, list[str]]:
    """Return the images of the patch releases that each member may need before the next minor version of etcd."""
    is_stacked = inventory.cluster["cluster_etcd_topology"] == "stacked"
    images = {}
    for host in inventory.groups["control_plane" if is_stacked else "etcd"]:
        if is_stacked:
            local_etcd = find(inventory.applied["cluster_configuration"], "etcd.local")
        else:
            local_etcd = inventory.value(host, "cluster_etcd_local")
        pinned_minor = etcd_pod.numbers(str(find(local_etcd, "imageTag") or ""))[:2]
        images[host] = [
            user_image or upgrade.etcd_image(release)
            for minor, release in upgrade.ETCD_BEFORE.items()
            if start.minor < minor <= target.minor and release[:2] != pinned_minor
        ]
    return images


def as_records(needed: Iterable[Artifact]) -> list[dict[str, str]]:
    """Return the artifacts for JSON, without their empty fields."""
    return [{name: without_secrets(value) for name, value in asdict(artifact).items() if value} for artifact in needed]


def text(needed: Sequence[Artifact]) -> str:
    """Return a heading for each kind, and a line for each artifact. Packages and images name all their platforms."""
    lines = []
    for kind in artifacts.KINDS:
        platforms_by_title: dict[str, list[str]] = {}
        for artifact in needed:
            if artifact.kind == kind:
                platform = " ".join(filter(None, (artifact.system, artifact.architecture)))
                platforms_by_title.setdefault(without_secrets(_title(artifact)), []).append(platform)
        if platforms_by_title:
            lines.append(f"{kind.capitalize()}s:")
        for title, platforms in platforms_by_title.items():
            if kind in (artifacts.PACKAGE, artifacts.IMAGE):
                lines.append(f"  {title}  ({', '.join(platforms)})")
            else:
                lines.append(f"  {title}")
    return "\n".join(lines)


def _title(artifact: Artifact) -> str:
    if artifact.kind in (artifacts.PROGRAM, artifacts.MANIFEST):
        return artifact.source
    return " ".join(filter(None, (artifact.name, artifact.version, artifact.source)))
