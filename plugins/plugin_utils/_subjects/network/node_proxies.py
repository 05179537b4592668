# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes need a change of their own proxy. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer.local_proxy import PROXY

from ..._input.local_proxy import ENDPOINT
from ..._input.wanted import Wanted
from ..._state.observation import Observation


@dataclass(frozen=True)
class Decision:
    """The addresses that each proxy needs, the nodes whose proxy the run configures, and whether it permits them."""

    servers: tuple[str, ...] = ()
    hosts: frozenset[str] = frozenset()
    permits: bool = False


def decide(nodes: Mapping[str, Observation], unprepared: Collection[str], servers: Collection[str]) -> Decision:
    """Choose the nodes whose proxy the run configures. One that has learned the servers from the API needs nothing.

    Args:
        nodes: the observations of the nodes in the run.
        unprepared: the hosts that have changed since a run prepared them.
        servers: the addresses of the control planes that the cluster has, or gets in this run.
    """
    hosts = (
        host
        for host, observation in nodes.items()
        if host in unprepared or not {*servers} <= {*observation.proxy_servers}
    )
    return Decision(tuple(sorted({*servers})), frozenset(hosts))


def port_in_use(wanted: Wanted, nodes: Mapping[str, Observation]) -> list[Problem]:
    """Find the nodes without a proxy on which another program listens on the proxy's port."""
    port = split_endpoint(wanted.endpoint)[1]
    action = f"Stop this program (ss -tlnp shows it), or set another port in {ENDPOINT}."
    return [
        Problem(host, f"port {port}", "a port in use", f"a free one for {PROXY}.service", action, f"Port-{port}")
        for host, observation in sorted(nodes.items())
        if host in wanted.scope and not observation.proxy_servers and port in observation.machine.get("listening", ())
    ]
