# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The flags with which an API server stops in order. Pure.

During the delay, the server still serves, but tells load balancers and kube-proxy that it will stop. Then it accepts
no more connections, finishes its requests, and ends at least 200 watches per second, and all within the period. Without
a period, it waits a minute for them, and the kubelet kills it after 30 s. Source: pkg/server/genericapiserver.go of
k8s.io/apiserver.

A new cluster has the flags, and a running one gets them from its next upgrade. That records them before the first
restart, so a manifest can lack them without any change by hand.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._common.versions import Version
from .values import arguments, find

PERIOD_FLAG = "shutdown-watch-termination-grace-period"
FLAGS = {
    "shutdown-delay-duration": "3s",  # the proxy of each node checks twice in this time
    PERIOD_FLAG: "20s",  # the clients of a large cluster come back over this time
}
_FIRST_MINOR = 27


def with_flags(cluster: Mapping[str, Any], version: Version) -> dict[str, Any]:
    """Return the ClusterConfiguration with the flags for which it has no value, unless this version lacks them."""
    given = find(cluster, "apiServer.extraArgs")
    missing = {name: value for name, value in FLAGS.items() if name not in dict(arguments(given))}
    if version.minor < _FIRST_MINOR or not missing:
        return dict(cluster)
    flags: Any
    if isinstance(given, Mapping) or str(cluster.get("apiVersion")).endswith("/v1beta3"):
        flags = {**(given or {}), **missing}
    else:
        flags = [*(given or ()), *({"name": name, "value": value} for name, value in missing.items())]
    return {**cluster, "apiServer": {**(cluster.get("apiServer") or {}), "extraArgs": flags}}
