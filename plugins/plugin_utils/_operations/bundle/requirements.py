# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a bundle requires of the inventory, and which artifacts it can do without."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import CONTAINERD

from ..._input.inventory import Inventory
from ..._subjects.bundle import debs, needs, software, store, tools, verification
from ..._subjects.bundle.artifacts import PACKAGE, Artifact, Reference
from . import bundle_options


def check_input(
    inventory: Inventory, options: Mapping[str, Any], inventory_sources: Iterable[str]
) -> Iterator[Problem]:
    """Check the variables that a bundle needs, and a list does not."""
    folder = inventory.cluster["cluster_bundle"]
    if not folder:
        yield Problem(
            CLUSTER, "cluster_bundle", "none", "the folder to write", "Set it to an absolute path.", "MissingVariable"
        )
    if not options["systems"]:
        expected = f"those of the hosts, from {', '.join(bundle_options.SYSTEMS)}"
        yield Problem(
            CLUSTER, "bundle_systems", "none", expected, "Set it. This run contacts no host.", "MissingVariable"
        )
    path = Path(folder or "/").expanduser().resolve()
    for source in (Path(name).resolve() for name in inventory_sources):
        if path.is_relative_to(source) and not any(part.startswith(".") for part in path.relative_to(source).parts):
            advice = "Choose another folder. Ansible would read each file as an inventory."
            yield Problem(CLUSTER, "cluster_bundle", f"a folder in {source}", "one outside", advice, "InvalidVariable")
    if not options["push"]:
        yield from verification.conflicts(inventory)


def without_mirror(images: Iterable[str], access: tools.Access) -> Iterator[Problem]:
    for registry in sorted({Reference.parse(name).registry for name in images} - set(access.mirrors)):
        found, expected = f"no mirror for {registry}", "one to which bundle_push can copy its images"
        yield Problem(CLUSTER, "cluster_registry_mirrors", found, expected, "Add your registry.", "MissingVariable")


def optional_containerd(inventory: Inventory) -> dict[str, str]:
    """Return the advice for the default release of containerd, if the mirrors of this site may lack it."""
    version = versions.parse(inventory.cluster["cluster_kubernetes_version"])
    wanted = [software.wanted_runtime(inventory, host, version) for host in inventory.with_kubelet]
    advice = "Hosts without containerd get the package of their distribution. Set cluster_containerd_url to a mirror."
    return {CONTAINERD: advice} if all(runtime.lacks_mirror or not runtime.version for runtime in wanted) else {}


def optional_images(needed: needs.Needs) -> dict[str, str]:
    """Return the images without which the run goes on, each with the advice for its warning."""
    advice = dict.fromkeys(needed.optional, "If no pod uses this image, add it to cluster_bundle_skip_images.")
    return advice | dict.fromkeys(needed.for_restores, "Without this image, etcd cannot be restored.")


def systems_without_apt(systems: Iterable[str]) -> Iterator[Problem]:
    advice = "Its hosts need their own repositories, or must have the packages."
    for system in sorted(set(systems) - set(debs.SUITES)):
        found = f"{system}, whose packages a bundle cannot have"
        yield Problem(CLUSTER, "bundle_systems", found, "a system with apt", advice, store.MISSING)


def can_hold(artifact: Artifact) -> bool:
    """Return whether a bundle can have this artifact. It has packages only for systems with apt."""
    return artifact.kind != PACKAGE or artifact.system in debs.SUITES
