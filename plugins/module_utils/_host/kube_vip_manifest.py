# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of kube-vip's static pod that an upgrade changes. Pure."""

from __future__ import annotations

import json
import re

from .._common.files import WRITTEN

TIMES = {"vip_leaseduration": 7, "vip_renewdeadline": 5}
"""In seconds, for new hosts. The README of the role virtual_ip explains the choice."""

_IMAGE = re.compile(r'(?m)^( +image: )"?([^"\s]+)"?$')
_VARIABLE = r'(name: {}\s+value: )"(\d+)"'


def image(manifest: str) -> str:
    """Return kube-vip's image, or an empty text for a manifest that the collection has not written."""
    match = _IMAGE.search(manifest)
    return match[2] if match and manifest.startswith(WRITTEN) else ""


def times(manifest: str) -> dict[str, int]:
    """Return the times of the leader election, or the default ones if the manifest has no valid pair."""
    configured = {name: int(match[2]) for name in TIMES if (match := re.search(_VARIABLE.format(name), manifest))}
    is_valid = configured.get("vip_leaseduration", 0) > configured.get("vip_renewdeadline", 0) > 1
    return configured if is_valid and image(manifest) else dict(TIMES)


def upgraded(manifest: str, new_image: str, *, default_times: bool) -> str:
    if not image(manifest):
        return manifest
    if new_image and new_image != image(manifest):
        manifest = _IMAGE.sub(lambda match: match[1] + json.dumps(new_image), manifest, count=1)
    if default_times:
        for name, seconds in TIMES.items():
            manifest = re.sub(_VARIABLE.format(name), rf'\1"{seconds}"', manifest)
    return manifest
