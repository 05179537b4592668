# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out what new patches would do to this host's member of etcd, before it stops for them."""

from __future__ import annotations

import subprocess
from collections.abc import Collection, Mapping
from typing import Any

from .._common import constants, versions, yaml_text
from .._common.files import read_text
from .._common.problems import Problem, Refusal, listed
from .._kubeadm import patches
from .._kubeadm.control_plane import ETCD_FOLDER, FIXED_FOR_ETCD
from .._kubernetes import object_diff
from .._node import static_pods
from . import patch_files, rewrites


def need_restart(
    host: str, cluster: str, version: versions.Version, removed: Collection[str], added: Mapping[str, Any]
) -> bool:
    """Return whether the member lacks something that the added patches set. ``cluster`` is the ClusterConfiguration.

    Raises:
        Refusal: they would take its data or its place in the cluster away, or kubeadm cannot apply them.
    """
    subject = f"patch {listed(sorted(added))}"
    if version.minor < rewrites.FIRST_MINOR:
        _refuse_if_unclear(host, subject, added)
        return True
    try:
        before, after = (rewrites.render("etcd", cluster, version, files, removed) for files in ({}, added))
    except subprocess.SubprocessError:  # its message can quote a secret
        problem = Problem(host, subject, "no manifest from kubeadm", "one", "Correct the patch.", "SettingsRejected")
        raise Refusal([problem]) from None
    present = read_text(constants.ETCD_MANIFEST) or ""
    old, new, running = map(_identity, (before, after, present))
    if names := sorted(name for name in new if new[name] not in (old[name], running[name])):
        action = "A patch moves no data, and changes no version. Use etcd.local in cluster_configuration instead."
        raise Refusal([Problem(host, subject, f"a change of {listed(names)}", "none", action, "FixedSetting")])
    changed, lacking = _paths(before, after), _paths(present, after)
    return any(one.startswith(other) or other.startswith(one) for one in changed for other in lacking)


def _identity(manifest: str) -> dict[str, str | None]:
    flags = static_pods.flags_of(manifest)
    return {
        ETCD_FOLDER: static_pods.etcd_folder_of(manifest),
        "the image": static_pods.image_of(manifest),
        **{f"--{name}": flags.get(name) for name in FIXED_FOR_ETCD},
    }


def _paths(manifest: str, other: str) -> list[str]:
    pod, other_pod = (yaml_text.load(text, constants.ETCD_MANIFEST) for text in (manifest, other))
    return [path for path, _found, _wanted in object_diff.differences(pod, other_pod)]


def _refuse_if_unclear(host: str, subject: str, added: Mapping[str, Any]) -> None:
    """An old kubeadm has no dry run, so only the text of the patches shows what they may change."""
    for name, content in added.items():
        texts = [patches.text_of(content), read_text(f"{patches.FOLDER}/{name}") or ""]
        has_fixed_flag = any(f"--{flag}" in text for flag in FIXED_FOR_ETCD for text in texts)
        if has_fixed_flag or patch_files.describe(name, "\n---\n".join(texts).encode())["sets_image_or_storage"]:
            action = f"Put it into {patches.FOLDER} by hand, or upgrade to 1.{rewrites.FIRST_MINOR} first."
            found = "an image, a volume, a folder or an address"
            raise Refusal([Problem(host, subject, found, "a patch without them", action, "FixedSetting")])
