# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of ``cluster_coredns`` as texts by name, and how those of a cluster differ from them. Pure.

The names are ``forwarders``, ``replicas``, ``zones.ZONE``, and those like ``resources.limits.memory``.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Optional

from .._common.https_json import Document
from .._workloads.placement import thousandths
from . import corefile

CODE = "CoreDNSSettings"
FORWARDERS, REPLICAS, ZONES, RESOURCES = "forwarders", "replicas", "zones.", "resources."

Settings = Mapping[str, Optional[str]]
"""None stands for a setting that does not exist."""


def of_variable(variable: Mapping[str, Any]) -> dict[str, str]:
    settings = _of_resources(variable.get("resources") or {})
    if variable.get(FORWARDERS):
        settings[FORWARDERS] = " ".join(dict.fromkeys(variable[FORWARDERS]))
    if variable.get(REPLICAS):
        settings[REPLICAS] = str(variable[REPLICAS])
    for zone, content in (variable.get("zones") or {}).items():
        is_body = isinstance(content, str)
        settings[ZONES + zone] = content if is_body else f"errors\ncache 30\nloop\nforward . {' '.join(content)}"
    return settings


def as_variable(settings: Mapping[str, str]) -> dict[str, Any]:
    variable: dict[str, Any] = {}
    if FORWARDERS in settings:
        variable[FORWARDERS] = settings[FORWARDERS].split()
    if REPLICAS in settings:
        variable[REPLICAS] = int(settings[REPLICAS])
    if zones := _below(ZONES, settings):
        variable["zones"] = zones
    if amounts := resources(settings):
        variable["resources"] = amounts
    return variable


def of_cluster(text: str, deployment: Document) -> dict[str, str]:
    settings = _of_resources(container(deployment["spec"]["template"]["spec"]).get("resources") or {})
    settings[REPLICAS] = str(deployment["spec"]["replicas"])
    if addresses := corefile.forwarders(text):
        settings[FORWARDERS] = " ".join(addresses)
    return settings | {ZONES + zone: body for zone, body in corefile.zones(text).items()}


def container(spec: Document) -> Document:
    """Return the container of CoreDNS in the spec of a pod."""
    containers: list[Document] = spec["containers"]
    return next((candidate for candidate in containers if candidate["name"] == "coredns"), containers[0])


def differing(wanted: Settings, present: Settings) -> dict[str, str | None]:
    return {name: value for name, value in wanted.items() if _meaning(name, value) != _meaning(name, present.get(name))}


def changed_corefile(text: str, changes: Settings) -> str:
    if addresses := changes.get(FORWARDERS):
        text = corefile.with_forwarders(text, addresses.split())
    for zone, body in _below(ZONES, changes).items():
        text = corefile.with_zone(text, zone, body)
    return text


def resources(settings: Settings) -> Document:
    """Return the settings for resources in the form in which a container has them."""
    by_kind = {kind: _below(f"{RESOURCES}{kind}.", settings) for kind in ("requests", "limits")}
    return {kind: amounts for kind, amounts in by_kind.items() if amounts}


def shown(name: str, value: str | None) -> str:
    """Return a value as it may be printed. The plugins of a zone can have a password."""
    if value is None:
        return "none"
    return "a server block" if name.startswith(ZONES) else value


def _of_resources(requirements: Mapping[str, Any]) -> dict[str, str]:
    return {
        f"{RESOURCES}{kind}.{name}": str(amount)
        for kind in ("requests", "limits")
        for name, amount in (requirements.get(kind) or {}).items()
    }


def _below(prefix: str, settings: Settings) -> dict[str, str | None]:
    return {name.removeprefix(prefix): value for name, value in sorted(settings.items()) if name.startswith(prefix)}


def _meaning(name: str, value: str | None) -> object:
    if value is None:
        return None
    return thousandths(value) if name.startswith(RESOURCES) else corefile.lines(value)
