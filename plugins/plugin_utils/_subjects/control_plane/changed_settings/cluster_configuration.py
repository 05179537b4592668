# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of kubeadm's ClusterConfiguration that a run changes in a running cluster. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import (
    FIXED_FOR_ETCD,
    SECTIONS,
    missing_names,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find

from .fields import combined
from .yaml_text import Document

PLACES = {**SECTIONS, "etcd": "etcd.local"}
"""Where a ClusterConfiguration has the settings of each static pod."""
# APIs in which extraArgs is a mapping and not a list.
_OLD_APIS = ("kubeadm.k8s.io/v1beta2", "kubeadm.k8s.io/v1beta3")


def sections(configuration: Mapping[str, Any]) -> Document:
    """Return the settings for the pods of Kubernetes. An empty list names no setting."""
    by_section = {
        section: {name: value for name, value in (configuration.get(section) or {}).items() if value}
        for section in SECTIONS.values()
    }
    return {section: fields for section, fields in by_section.items() if fields}


def etcd_fields(configuration: Mapping[str, Any]) -> Document:
    """Return the settings that a run applies to a running stacked etcd, or nothing if there are none."""
    given = arguments(find(configuration, "etcd.local.extraArgs"))
    local = {
        "extraArgs": {name: value for name, value in given if name not in FIXED_FOR_ETCD},
        "dataDir": find(configuration, "etcd.local.dataDir"),
    }
    return {"etcd": {"local": {name: value for name, value in local.items() if value}}} if any(local.values()) else {}


def with_sections(recorded: Mapping[str, Any], configuration: Mapping[str, Any]) -> Document:
    """Return the cluster's ClusterConfiguration with the inventory's settings for the pods of Kubernetes."""
    return combined(recorded, converted(recorded, sections(configuration)))


def converted(recorded: Mapping[str, Any], named: Mapping[str, Any]) -> Document:
    """Return the named sections in the API version of the cluster, with all its names for the certificate."""
    result = {section: dict(fields) for section, fields in named.items()}
    for fields in result.values():
        if fields.get("extraArgs"):
            pairs = arguments(fields["extraArgs"])
            is_old = recorded["apiVersion"] in _OLD_APIS
            fields["extraArgs"] = dict(pairs) if is_old else [{"name": name, "value": value} for name, value in pairs]
        if fields.get("certSANs"):
            names = find(recorded, "apiServer.certSANs") or []
            fields["certSANs"] = [*names, *missing_names(named, names)]
    return result


def flags(configuration: Mapping[str, Any]) -> dict[str, list[str]]:
    """Return the flags of the pods of Kubernetes as ``name=value``, by pod."""
    return {pod: _flags_at(configuration, section) for pod, section in SECTIONS.items()}


def new_flags(configuration: Mapping[str, Any]) -> dict[str, list[str]]:
    """Return ``flags``, with those for a running stacked etcd if there are any."""
    of_etcd = _flags_at(etcd_fields(configuration), "etcd.local")
    return {**flags(configuration), **({"etcd": of_etcd} if of_etcd else {})}


def _flags_at(configuration: Mapping[str, Any], place: str) -> list[str]:
    return ["=".join(pair) for pair in arguments(find(configuration, f"{place}.extraArgs"))]


def volumes(configuration: Mapping[str, Any], pod: str) -> list[Mapping[str, Any]]:
    return list(find(configuration, f"{SECTIONS[pod]}.extraVolumes") or ())


def as_host(configuration: Mapping[str, Any]) -> Document:
    """Return the flags, volumes and names in the form of ``facts.control_plane``, to compare them like a host's."""
    return {
        "arguments": flags(configuration),
        "mounts": {pod: [volume["mountPath"] for volume in volumes(configuration, pod)] for pod in SECTIONS},
        "names": find(configuration, "apiServer.certSANs") or [],
        "patched": {},
    }
