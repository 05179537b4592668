# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that a bundle has all that a run needs, and find what each host lacks."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import CONTAINERD

from ..._input import installation, runtimes
from ..._input.inventory import Inventory
from ..._state.findings import FAIL, WARN, Finding
from ..._state.observation import Observation
from ..hosts import host_software, machine_checks
from . import software, tools
from .artifacts import IMAGE, PACKAGE, PROGRAM, Artifact, Platform, Reference
from .needs import Needs
from .store import MISSING, Store

# The host keeps the archive, containerd keeps the layers, and unpacked they are about three times as large.
_GROWTH = 5
_IMAGES_FOLDER = "/var/lib/containerd"


@dataclass
class Supply:
    """The result of ``check``.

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


def platform_of(observation: Observation) -> Platform:
    return Platform(
        observation.machine.get("os", "").replace(" ", "-"), observation.machine.get("architecture", "amd64")
    )


def conflicts(inventory: Inventory) -> Iterator[Problem]:
    """Yield the settings that need a server, although the inventory has a bundle."""
    if not inventory.cluster["cluster_bundle"]:
        return
    for host in inventory.with_kubelet:
        settings = []
        if software.method(inventory, host) == installation.PACKAGES:
            settings.append("cluster_install_method: packages")
        if inventory.runtime(host) != CONTAINERD:
            settings.append(f"cluster_container_runtime: {inventory.runtime(host)}")
        if software.setting(inventory, host, "container_runtime_repository", "cluster_containerd_repository"):
            settings.append("cluster_containerd_repository")
        for setting in settings:
            expected = "programs as binaries, and containerd from the distribution or from its release"
            action = "Change this setting, or use mirrors instead of a bundle."
            yield Problem(host, "cluster_bundle", setting, expected, action, "ConflictingVariables")


def check(
    inventory: Inventory,
    store: Store,
    needs: Needs,
    observations: Mapping[str, Observation],
    changing: Collection[str],
) -> Supply:
    """Verify the whole bundle. ``changing`` has the hosts on which the run installs programs and packages."""
    supply, errors = Supply(), [*needs.problems]
    absent_optional: set[str] = set()
    for host, observation in observations.items():
        images = sorted(artifact for artifact in needs.hosts[host] if artifact.kind == IMAGE)
        held = observation.offline.get("images", {})
        lacking = [image for image in images if not _is_held(store, image, held)]
        left_out = [image for image in lacking if image.name in needs.optional and store.lacks(image)]
        absent_optional.update(image.name for image in left_out)
        images = [image for image in images if image not in left_out]
        lacking = [image for image in lacking if image not in left_out]
        lasting = [image for image in images if image.name not in needs.passing[host]]

        errors += filter(None, map(store.lacks, lacking))
        if host in changing:
            to_install = _software_to_install(needs.hosts[host], observation)
            if not store.has_default_containerd and not _has_chosen_runtime(inventory, host):
                to_install = [one for one in to_install if (one.kind, one.name) != (PROGRAM, CONTAINERD)]
            errors += filter(None, map(store.lacks, to_install))

        supply.images[host] = [image.path for image in images if image.path in store.files]
        supply.lasting[host] = [image.path for image in lasting]
        supply.lacking[host] = [image.path for image in lacking]
        supply.groups[host] = []
        if images and (lacking or host in changing or not observation.offline.get("guarded")):
            supply.groups[host].append("images")
        obsolete = {*held, *map(_key, images)} - {*map(_key, lasting)}
        if obsolete and len(images) == len(supply.images[host]):
            supply.groups[host].append("old_images")
        size = sum(store.files.get(image.path, {}).get("size", 0) for image in lacking)
        supply.findings += too_full(host, observation, size * _GROWTH // 1_000_000)
    supply.findings += _damaged_files(store, needs)
    supply.findings += [Finding(FAIL, problem, ignorable=False) for problem in dict.fromkeys(errors)]
    supply.findings += _absent_images(store, needs, absent_optional)
    for status, names in ((FAIL, needs.always_pulled), (WARN, needs.pulled_later)):
        supply.findings += [Finding(status, problem) for problem in _pulled(inventory, names)]
    return supply


def _has_chosen_runtime(inventory: Inventory, host: str) -> bool:
    return inventory.value(host, runtimes.VERSION) is not None


def _software_to_install(artifacts: Collection[Artifact], observation: Observation) -> list[Artifact]:
    return [artifact for artifact in artifacts if artifact.kind != IMAGE and _is_needed(artifact, observation)]


def _damaged_files(store: Store, needs: Needs) -> Iterator[Finding]:
    """Read all files of the bundle. A fault is only a warning if this inventory does not use the file."""
    used: set[str] = set()
    for artifact in needs.all():
        if artifact.path in store.files:
            used.update(store.with_parts(artifact.path))
    for path, fault in store.faults(store.files).items():
        yield Finding(FAIL if path in used else WARN, fault, ignorable=False)


def _absent_images(store: Store, needs: Needs, names: set[str]) -> Iterator[Finding]:
    """Warn of these optional images, which neither the bundle nor the hosts have."""
    for name in sorted(names & needs.for_restores):
        found, expected = f"none in {store.folder}", "this image, because a restore needs its etcdutl"
        action = "Run bundle.yml with this inventory, and then site.yml."
        yield Finding(WARN, Problem(CLUSTER, f"image {name}", found, expected, action, "RestoreImage"))
    if for_operators := names - needs.for_restores:
        found, expected = f"no {some(sorted(for_operators))} in {store.folder}", "the images that operators can start"
        action = "Run bundle.yml with this inventory. Add those that no pod uses to cluster_bundle_skip_images."
        yield Finding(WARN, Problem(CLUSTER, "images", found, expected, action, MISSING))


def _pulled(inventory: Inventory, names: Collection[str]) -> Iterator[Problem]:
    mirrored = tools.Access.of(inventory.cluster).mirrors
    if pulled := sorted(name for name in names if Reference.parse(name).registry not in mirrored):
        found, expected = f"imagePullPolicy Always for {some(pulled)}", "IfNotPresent, because nodes have no registry"
        action = "Change it in the values of the chart, or in the manifest. Always is the default for the tag latest."
        yield Problem(CLUSTER, "images", found, expected, action, "ImagePullPolicy")


def _key(image: Artifact) -> str:
    return os.path.basename(image.path).removesuffix(".tar")


def _is_held(store: Store, image: Artifact, held: Mapping[str, str]) -> bool:
    """Return whether the host has this image already. ``held`` has the digests of its archives."""
    names = store.files.get(image.path, {}).get("names")
    return _key(image) in held and (not names or names[-1].endswith(held[_key(image)]))


def _is_needed(artifact: Artifact, observation: Observation) -> bool:
    if artifact.kind != PACKAGE:
        return True
    has_it = artifact.name == CONTAINERD and host_software.has_runtime(observation, CONTAINERD)
    return artifact.name in observation.offline.get("packages", ()) and not has_it


def too_full(host: str, observation: Observation, megabytes: int) -> list[Finding]:
    disk = observation.machine.get("disks", {}).get(_IMAGES_FOLDER)
    reserve = int(disk["size_mb"] * machine_checks.DISK_FREE_SHARE) if disk else 0
    if not disk or not megabytes or disk["free_mb"] - megabytes >= reserve:
        return []
    found = f"{disk['free_mb']} MB free for {_IMAGES_FOLDER}"
    expected = f"about {megabytes} MB for images, and the {reserve} MB below which the kubelet evicts pods"
    return [Finding(FAIL, Problem(host, "disk", found, expected, "Free space, or use a larger disk.", "DiskSpace"))]


def lines(store: Store, supply: Supply) -> list[str]:
    """Return the lines for the printed plan."""
    hosts = sorted(host for host, paths in supply.lacking.items() if paths)
    count = len({path for paths in supply.lacking.values() for path in paths})
    missing = f"; {count} images are missing on {some(hosts)}" if hosts else ""
    return [f"Bundle {store.folder}, {len(store.files)} files verified{missing}"]
