# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the inventory and the cluster together set for one kubelet, and what follows from that for its host. Pure."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import by_value, some

from ..._input.wanted import Details
from ..._state.observation import Observation
from . import additions, kubelet_defaults, kubelet_patches, settings


@dataclass
class Decision:
    """``defaults`` has those of the hosts that become nodes. ``gaps`` has, by host, what one of them goes without."""

    defaults: dict[str, dict[str, Any]] = field(default_factory=dict)
    gaps: dict[str, str] = field(default_factory=dict)
    with_swap: set[str] = field(default_factory=set)
    without_logind: set[str] = field(default_factory=set)

    def lines(self) -> list[str]:
        described = {host: text for host in self.defaults if (text := self._described(host))}
        return [
            f"Kubelets {text} ({some(hosts)})"
            for kind in (described, self.gaps)
            for text, hosts in by_value(kind).items()
        ]

    def _described(self, host: str) -> str:
        working = dict(self.defaults[host])
        if host in self.without_logind:
            del working[kubelet_defaults.PERIOD]
        return kubelet_defaults.described(working)


def own(
    details: Details, host: str, node: Observation, recorded: str = "", *, is_first: bool = False
) -> kubelet_defaults.Own:
    """Return what the user sets for a kubelet.

    ``recorded`` is the configuration in the cluster. With ``is_first``, kubeadm init is about to run on the host.
    """
    initialises = is_first or bool(node.kubelet.get("initialised"))
    shared, of_node = details.applied["cluster_kubelet_configuration"], details.kubelets.get(host, {})
    files = details.patches.get(host, {})
    configuration = _readable(recorded)
    if node.has_run:
        configuration = settings.combined(configuration, kubelet_defaults.without_recorded(present(node), node))
    configuration = settings.combined(configuration, shared)
    with contextlib.suppress(kubelet_patches.DoesNotApply):  # a new cluster has no configuration to patch yet
        configuration = kubelet_patches.applied(configuration, files)
    flags = kubelet_defaults.flags_of(node) | dict(additions.flags_for(details, host, initialises=initialises))
    named = {*shared, *of_node, *kubelet_patches.fields(files), *kubelet_defaults.patched_fields(node)}
    return kubelet_defaults.Own(settings.combined(configuration, of_node), named, flags)


def present(node: Observation) -> Mapping[str, Any]:
    """Return the configuration that a kubelet has; empty if it is missing or damaged."""
    return _readable(node.kubelet_unit.get("kubespray", node.kubelet).get("configuration", ""))


def _readable(text: str) -> Mapping[str, Any]:
    return {} if settings.damage(text) else settings.load(text)


def allows_swap(kubelet: kubelet_defaults.Own) -> bool:
    if flag := kubelet.flags.get("fail-swap-on"):
        return flag.lower() in ("0", "f", "false")
    return kubelet.configuration.get("failSwapOn") is False
