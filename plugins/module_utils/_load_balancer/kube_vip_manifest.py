# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of kube-vip's static pod that an upgrade changes. Pure."""

from __future__ import annotations

from .._common import pod_manifest, yaml_text
from .._common.files import WRITTEN

TIMES = {"vip_leaseduration": 7, "vip_renewdeadline": 5}
"""In seconds, for new hosts. The README of the role virtual_ip explains the choice."""


def image(manifest: str) -> str:
    """Return kube-vip's image, or an empty text for a manifest that the collection has not written."""
    if not manifest.startswith(WRITTEN):
        return ""
    return str(pod_manifest.main_container(pod_manifest.load(manifest)).get("image", ""))


def times(manifest: str) -> dict[str, int]:
    """Return the times of the leader election, or the default ones if the manifest has no valid pair."""
    variables = pod_manifest.environment(manifest)
    configured = {name: int(variables[name]) for name in TIMES if variables.get(name, "").isdigit()}
    is_valid = configured.get("vip_leaseduration", 0) > configured.get("vip_renewdeadline", 0) > 1
    return configured if is_valid and image(manifest) else dict(TIMES)


def upgraded(manifest: str, new_image: str, *, default_times: bool) -> str:
    if not image(manifest):
        return manifest
    pod = pod_manifest.load(manifest)
    container = pod_manifest.main_container(pod)
    container["image"] = new_image or container["image"]
    for variable in container.get("env") or ():
        if default_times and variable.get("name") in TIMES:
            variable["value"] = str(TIMES[variable["name"]])
    return yaml_text.rewrite(manifest, pod)
