# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a bundle has all that a run needs, and what each host lacks."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._host.container_runtimes import CONTAINERD

from ..._input import installation
from ..._input.inventory import Inventory
from ..._state.findings import FAIL, WARN, Finding
from ..._state.observation import Observation
from ..hosts import host_software, machine_checks
from . import software, tools
from .artifacts import IMAGE, PACKAGE, Artifact, Platform, Reference
from .needs import Needs
from .store import MISSING, Store

# The host keeps the archive, containerd keeps the layers, and unpacked they are about three times as large.
_GROWTH = 5
_IMAGES_FOLDER = "/var/lib/containerd"


@dataclass
class Supply:
    """The result.

    Attributes:
        findings: errors and warnings.
        images: by host, the archives of all its images.
        lasting: those of them that it still needs after the run.
        lacking: by host, those that it does not have.
        groups: by host, ``images`` if it gets some, and ``old_images`` if it keeps others.
    """

    findings: list[Finding] = field(default_factory=list)
    images: dict[str, list[str]] = field(default_factory=dict)
    lasting: dict[str, list[str]] = field(default_factory=dict)
    lacking: dict[str, list[str]] = field(default_factory=dict)
    groups: dict[str, list[str]] = field(default_factory=dict)


def platform_of(look: Observation) -> Platform:
    return Platform(look.machine.get("os", "").replace(" ", "-"), look.machine.get("architecture", "amd64"))


def conflicts(inventory: Inventory) -> Iterator[Problem]:
    """Settings that need a server."""
    for host in inventory.with_kubelet if inventory.cluster["cluster_bundle"] else ():
        found = {
            "cluster_install_method: packages": software.method(inventory, host) == installation.PACKAGES,
            f"cluster_container_runtime: {inventory.runtime(host)}": inventory.runtime(host) != CONTAINERD,
            "cluster_containerd_repository": software.setting(
                inventory, host, "container_runtime_repository", "cluster_containerd_repository"
            ),
        }
        for setting in (name for name, is_set in found.items() if is_set):
            expected = "programs as binaries, and containerd from the distribution or from its release"
            action = "Change this setting, or use mirrors instead of a bundle."
            yield Problem(host, "cluster_bundle", setting, expected, action, "ConflictingVariables")


def check(
    inventory: Inventory, store: Store, needs: Needs, looks: Mapping[str, Observation], changing: Collection[str]
) -> Supply:
    """Read the whole bundle. ``changing`` has the hosts on which the run installs programs and packages."""
    supply, errors, absent = Supply(), [*needs.problems], set[str]()
    for host, look in looks.items():
        images = sorted(one for one in needs.hosts[host] if one.kind == IMAGE)
        held = look.offline.get("images", {})
        lacking = [one for one in images if not _is_held(store, one, held)]
        left_out = [one for one in lacking if one.name in needs.optional and store.lacks(one)]
        images, lacking = ([one for one in listed if one not in left_out] for listed in (images, lacking))
        absent.update(one.name for one in left_out)
        others = [one for one in needs.hosts[host] if one.kind != IMAGE and _is_needed(one, look)] * (host in changing)
        errors += filter(None, map(store.lacks, [*lacking, *others]))
        supply.images[host] = [one.path for one in images if one.path in store.files]
        lasting = [one for one in images if one.name not in needs.passing[host]]
        supply.lasting[host] = [one.path for one in lasting]
        supply.lacking[host] = [one.path for one in lacking]
        groups = {
            "images": images and (lacking or host in changing or not look.offline.get("guarded")),
            "old_images": {*held, *map(_key, images)} - {*map(_key, lasting)}
            and len(images) == len(supply.images[host]),
        }
        supply.groups[host] = [name for name, belongs in groups.items() if belongs]
        size = sum(store.files.get(one.path, {}).get("size", 0) for one in lacking)
        supply.findings += _too_full(host, look, size * _GROWTH // 1_000_000)
    used = {part for one in needs.all() if one.path in store.files for part in store.with_parts(one.path)}
    for path, fault in store.faults(store.files).items():
        supply.findings.append(Finding(FAIL if path in used else WARN, fault, ignorable=False))
    supply.findings += [Finding(FAIL, problem, ignorable=False) for problem in dict.fromkeys(errors)]
    for name in sorted(absent & needs.for_restores):
        found, expected = f"none in {store.folder}", "this image, because a restore needs its etcdutl"
        action = "Run bundle.yml with this inventory, and then site.yml."
        supply.findings.append(
            Finding(WARN, Problem(CLUSTER, f"image {name}", found, expected, action, "RestoreImage"))
        )
    absent -= needs.for_restores
    if absent:
        found, expected = f"no {some(sorted(absent))} in {store.folder}", "the images that operators can start"
        action = "Run bundle.yml with this inventory. Add those that no pod uses to cluster_bundle_skip_images."
        supply.findings.append(Finding(WARN, Problem(CLUSTER, "images", found, expected, action, MISSING)))
    for status, names in ((FAIL, needs.always_pulled), (WARN, needs.pulled_later)):
        supply.findings += [Finding(status, one) for one in _pulled(inventory, names)]
    return supply


def _pulled(inventory: Inventory, names: Collection[str]) -> Iterator[Problem]:
    mirrored = tools.Access.of(inventory.cluster).mirrors
    if pulled := sorted(one for one in names if Reference.parse(one).registry not in mirrored):
        found, expected = f"imagePullPolicy Always for {some(pulled)}", "IfNotPresent, because nodes have no registry"
        action = "Change it in the values of the chart, or in the manifest. Always is the default for the tag latest."
        yield Problem(CLUSTER, "images", found, expected, action, "ImagePullPolicy")


def _key(image: Artifact) -> str:
    return os.path.basename(image.path).removesuffix(".tar")


def _is_held(store: Store, image: Artifact, held: Mapping[str, str]) -> bool:
    names = store.files.get(image.path, {}).get("names")
    return _key(image) in held and (not names or names[-1].endswith(held[_key(image)]))


def _is_needed(artifact: Artifact, look: Observation) -> bool:
    if artifact.kind != PACKAGE:
        return True
    has_it = artifact.name == CONTAINERD and host_software.has_runtime(look, CONTAINERD)
    return artifact.name in look.offline.get("packages", ()) and not has_it


def _too_full(host: str, look: Observation, megabytes: int) -> list[Finding]:
    disk = look.machine.get("disks", {}).get(_IMAGES_FOLDER)
    reserve = int(disk["size_mb"] * machine_checks.DISK_FREE_SHARE) if disk else 0
    if not disk or not megabytes or disk["free_mb"] - megabytes >= reserve:
        return []
    found = f"{disk['free_mb']} MB free for {_IMAGES_FOLDER}"
    expected = f"about {megabytes} MB for images, and the {reserve} MB below which the kubelet evicts pods"
    return [Finding(FAIL, Problem(host, "disk", found, expected, "Free space, or use a larger disk.", "DiskSpace"))]


def lines(store: Store, supply: Supply) -> list[str]:
    """For the printed plan."""
    hosts = sorted(host for host, paths in supply.lacking.items() if paths)
    count = len({path for paths in supply.lacking.values() for path in paths})
    gets = f"; {count} images are missing on {some(hosts)}" if hosts else ""
    return [f"Bundle {store.folder}, {len(store.files)} files verified{gets}"]
