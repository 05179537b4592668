# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of artifacts.yml and bundle.yml, and the list as text."""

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

from .._input import variables
from .._input.inventory import Inventory
from .._subjects.bundle import artifacts, debs, needs
from .._subjects.bundle.artifacts import Artifact, Platform
from .._subjects.hosts import machine_checks
from . import upgrade

_SUPPORTED = tuple(f"{name}-{number}" for name, numbers in machine_checks.SYSTEMS.items() for number in numbers)
SYSTEMS = tuple(dict.fromkeys((*debs.SUITES, *_SUPPORTED)))


def _wrong(variable: str, found: Any, expected: str) -> Problem:
    return Problem(CLUSTER, variable, show(found), expected, "Correct it.", "InvalidVariable")


def check(options: Mapping[str, Any], target: Version) -> Iterator[Problem]:
    """The problems of the options."""
    for name, choices in (("systems", SYSTEMS), ("architectures", variables.VARIABLES["cluster_architecture"].choices)):
        yield from (
            _wrong(f"bundle_{name}", one, f"one of {', '.join(choices)}") for one in options[name] if one not in choices
        )
    if options["upgrade_from"] and not (
        (start := versions.find(options["upgrade_from"])) and Version(versions.OLDEST_MINOR, 0) <= start <= target
    ):
        yield _wrong("bundle_upgrade_from", options["upgrade_from"], f"a release of the form 1.x.y, up to {target}")
    yield from (
        _wrong("upgrade_versions", one, "releases of the form 1.x.y")
        for one in options["versions"]
        if not versions.find(one)
    )
    for system, lines in options["sources"].items():
        if (
            system not in SYSTEMS
            or not isinstance(lines, list)
            or not all(re.fullmatch(r"deb [^\n]+", str(one)) for one in lines)
        ):
            yield Problem(
                CLUSTER,
                "bundle_sources",
                f"another form for {show(system)}",
                "lines of a sources.list, by system",
                "Correct it.",
                "InvalidVariable",
            )


def ask(inventory: Inventory, options: Mapping[str, Any], newest: Callable[[int], str]) -> needs.Ask:
    """What to list, for options without problems. ``newest`` returns the last release of a minor version."""
    target = versions.parse(inventory.cluster["cluster_kubernetes_version"])
    start = versions.find(options["upgrade_from"]) or target
    given = {one.minor: one for one in map(versions.parse, reversed(options["versions"]))}
    between = [given.get(minor) or versions.find(newest(minor)) for minor in range(start.minor + 1, target.minor)]
    if None in between:
        raise Refusal(upgrade.missing_releases(start.minor + 1 + index for index, one in enumerate(between) if not one))

    def platforms(host: str) -> list[Platform]:
        cpus = options["architectures"] or [inventory.value(host, "cluster_architecture") or "amd64"]
        return [Platform(system, cpu) for system in options["systems"] for cpu in cpus]

    # A cluster keeps the presets and the pod network of the version with which it was built.
    older = {**inventory.cluster, "cluster_kubernetes_version": str(start)}
    releases = [*inventory.charts, *(one for one in inventory.charts_of(older) if one not in inventory.charts)]
    return needs.Ask(
        platforms={host: platforms(host) for host in inventory.scope},
        versions=sorted({start, target}),
        between=[one for one in between if one],
        releases=releases,
        networks=sorted({str(start), str(target)}),
        etcd_images=_etcd_images(inventory, start, target, options["etcd_image"]),
    )


def _etcd_images(inventory: Inventory, start: Version, target: Version, given: str) -> dict[str, list[str]]:
    """The patch releases that members may need before the next minor version of etcd."""
    is_stacked, found = inventory.cluster["cluster_etcd_topology"] == "stacked", {}
    for host in inventory.groups["control_plane" if is_stacked else "etcd"]:
        local = (
            find(inventory.applied["cluster_configuration"], "etcd.local")
            if is_stacked
            else inventory.value(host, "cluster_etcd_local")
        )
        kept = etcd_pod.numbers(str(find(local, "imageTag") or ""))[:2]
        found[host] = [
            given or upgrade.etcd_image(release)
            for minor, release in upgrade.ETCD_BEFORE.items()
            if start.minor < minor <= target.minor and release[:2] != kept
        ]
    return found


def as_records(listed: Iterable[Artifact]) -> list[dict[str, str]]:
    """For JSON, without empty fields."""
    return [{name: without_secrets(value) for name, value in asdict(one).items() if value} for one in listed]


def text(listed: Sequence[Artifact]) -> str:
    """A line for each, with all its platforms."""
    lines = []
    for kind in artifacts.KINDS:
        rows: dict[str, list[str]] = {}
        for one in (one for one in listed if one.kind == kind):
            name = (
                one.source
                if kind in (artifacts.PROGRAM, artifacts.MANIFEST)
                else " ".join(filter(None, (one.name, one.version, one.source)))
            )
            rows.setdefault(without_secrets(name), []).append(" ".join(filter(None, (one.system, one.architecture))))
        lines += [f"{kind.capitalize()}s:"] * bool(rows)
        for name, places in rows.items():
            lines.append(
                f"  {name}" + (f"  ({', '.join(places)})" if kind in (artifacts.PACKAGE, artifacts.IMAGE) else "")
            )
    return "\n".join(lines)
