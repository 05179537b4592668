# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The flag with which an API server ends its watches when it stops. Pure.

Without it, the server waits a minute for them, and the kubelet kills it after 30 s. With it, the server ends at least
200 watches per second, and all within the period. Source: pkg/server/genericapiserver.go of k8s.io/apiserver.

A new cluster has the flag, and a running one gets it from its next upgrade. That records it before the first restart,
so a manifest can lack it without any change by hand.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._common.versions import Version
from .values import arguments, find

FLAG = "shutdown-watch-termination-grace-period"
PERIOD = "20s"
"""The clients of a large cluster come back over this time. It leaves 10 s of the pod's grace period."""
ARGUMENT = f"--{FLAG}={PERIOD}"
_FIRST_MINOR = 27


def with_flag(cluster: Mapping[str, Any], version: Version) -> dict[str, Any]:
    """Return the ClusterConfiguration with the flag, unless it has its own value or this version lacks the flag."""
    given = find(cluster, "apiServer.extraArgs")
    if version.minor < _FIRST_MINOR or FLAG in dict(arguments(given)):
        return dict(cluster)
    flags: Any
    if isinstance(given, Mapping) or str(cluster.get("apiVersion")).endswith("/v1beta3"):
        flags = {**(given or {}), FLAG: PERIOD}
    else:
        flags = [*(given or ()), {"name": FLAG, "value": PERIOD}]
    return {**cluster, "apiServer": {**(cluster.get("apiServer") or {}), "extraArgs": flags}}
