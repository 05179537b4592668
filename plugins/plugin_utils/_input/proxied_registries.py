# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Registries of the site from which hosts pull images through the proxy. Pure."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Mapping
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.kubeadm.ha.plugins.module_utils._common import proxy
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import parse_mirrors


def check(variables: Mapping[str, Any], names: Iterable[str]) -> list[Problem]:
    """Registries that ``no_proxy`` lacks, and that have a private address or are in the domain of a host.

    Args:
        variables: valid values of ``cluster_*`` variables, by name.
        names: names and addresses of the hosts.
    """
    direct = proxy.environment(
        variables["cluster_proxy"], urlsplit(f"//{variables['cluster_control_plane_endpoint']}").hostname
    )
    if not direct:
        return []
    mirrors = parse_mirrors(variables["cluster_registry_mirrors"]).values()
    registries = {variables["cluster_image_repository"] or "", *variables["cluster_registry_credentials"]}
    registries |= {mirror.host for several in mirrors for mirror in several}
    exceptions = direct["no_proxy"].split(",")
    domains = [domain for name in names if "." in (domain := name.partition(".")[2]) and not _network(name)]
    return [
        Problem(
            host=CLUSTER,
            subject="cluster_proxy.no_proxy",
            found=f"no entry for {host}",
            expected="the registries of your site",
            action="Add it, unless the proxy can reach it.",
            code="ProxiedRegistry",
        )
        for host in sorted({urlsplit(f"//{registry}").hostname or "" for registry in registries})
        if (address.is_private if (address := _network(host)) else _is_in(host, domains))
        and not _is_in(host, exceptions)
    ]


def _is_in(host: str, places: Iterable[str]) -> bool:
    """Whether a host is one of these hosts, or in one of these domains and subnets, as in ``no_proxy``."""
    address = _network(host)
    for place in places:
        network = _network(place)
        if address and network:
            if address.version == network.version and address.subnet_of(network):
                return True
        elif place == "*" or f".{host}".endswith(f".{place.partition(':')[0].lstrip('*.')}"):
            return True
    return False


def _network(text: str) -> ipaddress.IPv4Network | ipaddress.IPv6Network | None:
    try:
        return ipaddress.ip_network(text, strict=False)
    except ValueError:
        return None
