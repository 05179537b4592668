# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings with which other hosts can read the metrics of Kubernetes and etcd. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any, NamedTuple

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import SECTIONS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find

from ..._input.etcd_settings import METRICS_PORT
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from . import settings


class Listener(NamedTuple):
    """A setting of a component, with its value for all addresses and for the loopback address."""

    setting: str
    exposed: str
    local: str

    def choose(self, present: Collection[str | None], *, is_exposed: bool) -> dict[str, str]:
        """A listener that is not exposed stays as it is, so that turning it off restarts nothing needlessly."""
        if is_exposed:
            return {self.setting: self.exposed}
        return {self.setting: self.local} if self.exposed in present else {}


# All hosts share one configuration, so it cannot have the address of a node. These programs then also accept IPv6.
_CONTROLLER = Listener("bind-address", "0.0.0.0", "127.0.0.1")
_ETCD = Listener("listen-metrics-urls", f"http://0.0.0.0:{METRICS_PORT}", f"http://127.0.0.1:{METRICS_PORT}")
_KUBE_PROXY = Listener("metricsBindAddress", "0.0.0.0:10249", "127.0.0.1:10249")
_KUBE_PROXY_IPV6 = Listener("metricsBindAddress", "[::]:10249", "[::1]:10249")
LOOPBACK_VALUES = {
    "etcd --listen-metrics-urls": [_ETCD.local],
    "kube-controller-manager --bind-address": [_CONTROLLER.local],
    "kube-scheduler --bind-address": [_CONTROLLER.local],
    "kube-proxy metricsBindAddress": [_KUBE_PROXY.local, _KUBE_PROXY_IPV6.local],
}
"""The settings of ``cluster_expose_metrics`` by their names in plans, with the values that expose nothing."""


def flags(
    wanted: Wanted, pod: str, recorded: Mapping[str, Any], control_planes: Collection[Observation]
) -> dict[str, str]:
    """Return the metrics flags of a static pod. ``recorded`` is the ClusterConfiguration of the cluster."""
    is_exposed = wanted.needs.exposes_metrics
    if is_exposed is None or pod == "kube-apiserver":
        return {}
    if pod == "etcd" and wanted.external_etcd:
        return {}
    if pod == "etcd":
        listener, section, host_flags = _ETCD, "etcd.local", [host.etcd.flags for host in control_planes]
    else:
        listener, section, host_flags = _CONTROLLER, SECTIONS[pod], [host.flags_of(pod) for host in control_planes]
    flag_sets = [dict(arguments(find(recorded, f"{section}.extraArgs"))), *host_flags]
    return listener.choose([flag_set.get(listener.setting) for flag_set in flag_sets], is_exposed=is_exposed)


def kube_proxy_fields(wanted: Wanted, cluster: Observation) -> dict[str, str]:
    is_exposed, text = wanted.needs.exposes_metrics, cluster.settings.get("kube_proxy", "")
    if is_exposed is None or settings.damage(text) or wanted.skip_phases & {"addon", "addon/kube-proxy"}:
        return {}
    listener = _KUBE_PROXY_IPV6 if wanted.services and wanted.services[0].version == 6 else _KUBE_PROXY
    present = settings.load(text).get(listener.setting)
    if not is_exposed and present == listener.local:
        # A run completes an interrupted restart of kube-proxy only if it names a setting.
        return {listener.setting: listener.local}
    return listener.choose([present], is_exposed=is_exposed)
