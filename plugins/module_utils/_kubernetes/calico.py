# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How Calico reacts to another mode of kube-proxy."""

from __future__ import annotations

import re
import time

from .._common import wait
from .._common.https_json import Document
from . import pods
from .client import KubeApi, is_ready

# Felix looks at kube-proxy's rules every 15 s, and restarts inside its container. If that goes wrong, the pod stays
# Ready until three probes have failed, which are 10 s apart.
_SETTLE_SECONDS = 45


def follows_kube_proxy(release: str) -> bool | None:
    """Whether the default of Felix's NFTablesMode is Auto. None if this tag, image or URL has no version."""
    version = re.search(r"(?:^|[:/])v(\d+)\.(\d+)\.", release)
    return (int(version[1]), int(version[2])) >= (3, 32) if version else None


def wait_until_settled(api: KubeApi, node: str, seconds: float) -> bool:
    """Whether calico-node is Ready after the time that it needs to follow. True at once if it does not follow."""
    settled_at = time.monotonic() + _SETTLE_SECONDS

    def has_settled() -> bool:
        following = filter(_is_following, pods.on_node(api, node))
        return all(is_ready(pod) and time.monotonic() >= settled_at for pod in following)

    return wait.until(has_settled, _SETTLE_SECONDS + seconds, pause=2)


def _is_following(pod: Document) -> bool:
    containers = pod["spec"]["containers"]
    return any(entry["name"] == "calico-node" and follows_kube_proxy(entry["image"]) for entry in containers)
