# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API servers that the files of a host name, and the endpoints that it serves as a load balancer."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Mapping
from typing import Any

from .._common import constants, pod_manifest
from .._common.files import read_text
from .._kubernetes import kubeconfig
from . import local_proxy
from .virtual_ip_probe import KUBE_VIP_MANIFEST

OF_PEOPLE = (constants.ADMIN_CONF, constants.SUPER_ADMIN_CONF)
OF_PODS = {constants.CONTROLLER_MANAGER_CONF: "kube-controller-manager", constants.SCHEDULER_CONF: "kube-scheduler"}
FORMER = "/run/kubeadm-ha-former-server"
"""It has the kubelet's server until the kubelet works with another one. A boot starts the kubelet, and deletes it."""


def observe() -> dict[str, Any]:
    """Return the ``servers`` by kubeconfig, the load balancer's ``ports`` and virtual ``addresses``, and the endpoints
    of the local ``proxy``.

    What the host does not have is left out.
    """
    haproxy, keepalived = read_text(constants.HAPROXY) or "", read_text(constants.KEEPALIVED) or ""
    front_end = re.search(r"^frontend kube_apiserver\n((?: .*\n)+)", haproxy, re.MULTILINE)
    in_keepalived = (
        "".join(re.findall(r"virtual_ipaddress\w* \{([^}]*)", keepalived)) if "kube_apiserver" in keepalived else ""
    )
    in_kube_vip = [*filter(None, [pod_manifest.environment(read_text(KUBE_VIP_MANIFEST) or "").get("address")])]
    observed = {
        "servers": servers(),
        "ports": [*map(int, re.findall(r"bind \S+:(\d+)", front_end[1] if front_end else ""))],
        "addresses": re.findall(r"^ +([\da-fA-F.:]+(?:/\d+)?)(?!\S)", in_keepalived, re.MULTILINE) or in_kube_vip,
        "proxy": re.findall(r"^ +bind (\S+:\d+)", read_text(local_proxy.CONFIGURATION) or "", re.MULTILINE),
    }
    return {name: value for name, value in observed.items() if value}


def servers() -> dict[str, str]:
    by_path = {}
    for path in (*OF_PEOPLE, *OF_PODS, constants.KUBELET_CONF):
        with contextlib.suppress(ValueError):
            by_path[path] = kubeconfig.parse(read_text(path) or "").server
    former = read_text(FORMER) if constants.KUBELET_CONF in by_path else None
    return {**by_path, constants.KUBELET_CONF: former} if former else by_path


def targets(current: Mapping[str, str], endpoint: str, own_server: str) -> dict[str, str]:
    """Return the new server of each kubeconfig that needs one. Pure.

    Args:
        current: see ``servers``.
        endpoint: ``host:port``.
        own_server: the URL of the host's API server; empty on workers. Programs that use it need no endpoint.
    """
    wanted = f"https://{endpoint}"
    local = {
        own_server,
        *(f"https://{name}:{own_server.rpartition(':')[2]}" for name in ("127.0.0.1", "localhost", "[::1]")),
    }
    return {
        path: own_server if own_server and path in OF_PODS else wanted
        for path, server in current.items()
        if server != wanted and (path in OF_PEOPLE or server not in local)
    }
