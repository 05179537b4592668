# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrades that etcd supports, and the check of an ``imageTag`` for running etcd hosts. Pure.

Source: etcd's upgrade guides to 3.6 and 3.7.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.static_pod import numbers, version_of

Release = tuple[int, ...]

BEFORE_NEXT_MINOR: dict[Release, Release] = {(3, 5): (3, 5, 26), (3, 6): (3, 6, 11)}
"""The release that all members need before they leave a minor version. Otherwise, removed members can come back."""


def check_image_tags(tags: Mapping[str, str], members: Collection[Member]) -> list[Problem]:
    """Return a problem for each host whose tag is no supported next release of the running cluster.

    The oldest member decides, because the cluster keeps its version until the last member has a newer one.

    Args:
        tags: the user's ``imageTag`` by host; empty for that of kubeadm.
        members: the running members. Those that do not answer have no version.
    """
    running = [release for member in members if (release := numbers(member.version))]
    if not running:
        return []
    oldest = min(running)
    problems = []
    for host, tag in sorted(tags.items()):
        if obstacle := _obstacle(oldest, _release_of(tag)):
            expected, action = obstacle
            found = f"{tag}, while the oldest member has {_text(oldest)}"
            problems.append(Problem(host, "cluster_etcd_local.imageTag", found, expected, action, "EtcdVersion"))
    return problems


def _obstacle(oldest: Release, wanted: Release) -> tuple[str, str] | None:
    """Return what is expected instead of the wanted release and what to do, or None if etcd supports the step."""
    minor, wanted_minor = oldest[:2], wanted[:2]
    if not wanted or wanted_minor == minor:
        return None
    if wanted_minor < minor:
        return f"{_text(minor)} or later", "Set the tag back. A member does not start with an older minor version."
    needed = BEFORE_NEXT_MINOR.get(minor, ())
    if oldest < needed:
        expected = f"{_text(needed)} or a later patch release on all members, before the next minor version"
        return expected, "Set the tag to such a release, and run site.yml for all etcd hosts first."
    next_minor = (minor[0], minor[1] + 1)
    if wanted_minor > next_minor:
        expected = "one minor version at a time"
        return expected, f"Set the tag to a release of {_text(next_minor)}, and run site.yml for all etcd hosts first."
    return None


def _release_of(tag: str) -> Release:
    """Return the release in a tag such as ``3.6.8-0`` or ``v3.6.8``, or empty if the tag names none."""
    return numbers(version_of(f":{tag}"))


def _text(release: Release) -> str:
    return ".".join(map(str, release))
