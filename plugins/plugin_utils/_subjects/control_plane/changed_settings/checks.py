# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings that a running cluster cannot take, as errors and warnings. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import (
    ETCD_FOLDER,
    FIXED_FOR_ETCD,
    NONE,
    SECTIONS,
    Difference,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find

from ...._state.observation import Observation
from .cluster_configuration import converted
from .decision import KUBEADM_CONFIG
from .fields import changes
from .yaml_text import load

# Without this flag, an API server cannot read encrypted Secrets.
_ENCRYPTION = "--encryption-provider-config"
_SUBNETS = ("--cluster-cidr", "--service-cluster-ip-range")


def by_hand(host: str, change: Difference, effect: str) -> Problem:
    """Report a setting of a manifest that ``kubeadm-config`` lacks. The effect says what would undo it."""
    pod, name = change.setting.split()[:2]
    kind, entries = ("volume", "extraVolumes") if name == "volume" else ("flag", "extraArgs")
    field = "etcd.local.dataDir" if change.setting == ETCD_FOLDER else f"{SECTIONS.get(pod, 'etcd.local')}.{entries}"
    action = f"{effect} To keep it, set it in {field} of cluster_configuration, and run site.yml."
    if pod in SECTIONS and change.wanted == NONE:
        found, expected = f"a {kind} that only the manifest has", f"the same {kind} in {KUBEADM_CONFIG}"
        return Problem(host, change.setting, found, expected, action, "ChangedByHand")
    return Problem(
        host, change.setting, change.found, f"{change.wanted}, as in {KUBEADM_CONFIG}", action, "ChangedByHand"
    )


def rejected_flags(version: versions.Version, nodes: Iterable[Observation]) -> list[Problem]:
    """Refuse flags that the running programs do not accept."""
    errors = {error for node in nodes for error in node.control_plane.get("rejected", {}).items()}
    return [
        Problem(
            host=CLUSTER,
            subject=f"cluster_configuration: {SECTIONS.get(pod, 'etcd.local')}.extraArgs",
            found=error,
            expected=f"flags and values of {pod} {version}"
            if pod in SECTIONS
            else "flags and values of the running etcd",
            action="Correct it. The pod would not start.",
            code="UnsupportedSetting",
        )
        for pod, error in sorted(errors)
    ]


def other_version(version: versions.Version, cluster: Mapping[str, Any]) -> list[Problem]:
    """Refuse to write manifests for another version, such as after an interrupted upgrade."""
    found = versions.find(cluster.get("kubernetesVersion"))
    if found in (None, version):
        return []
    expected = f"v{found}, as in {KUBEADM_CONFIG}"
    action = "Finish the upgrade with upgrade.yml first, and change the settings afterwards."
    return [Problem(CLUSTER, "cluster_kubernetes_version", f"v{version}", expected, action, "FixedSetting")]


def other_subnets(differences: Iterable[Difference]) -> list[Problem]:
    """Refuse flags that change the subnet of pods or of services."""
    action = "Remove it from extraArgs. Pods and services have addresses from the present subnet."
    return [
        Problem(
            CLUSTER, change.setting, change.wanted, f"{change.found}, as in the running cluster", action, "FixedSetting"
        )
        for change in differences
        if change.setting.endswith(_SUBNETS) and change.found != NONE
    ]


def lost_encryption(host: str, removed: Iterable[Difference]) -> list[Problem]:
    """Refuse to remove the flag for encrypted Secrets."""
    return [
        Problem(
            host=host,
            subject=change.setting,
            found="a flag that only the manifest has",
            expected="the same flag in cluster_configuration",
            action="Add it to apiServer.extraArgs, and its folder to apiServer.extraVolumes. kubeadm writes the whole "
            "manifest again, and without this flag, the API server cannot read encrypted Secrets.",
            code="ChangedByHand",
        )
        for change in removed
        if change.setting.endswith(_ENCRYPTION) and change.wanted in (NONE, "")
    ]


def fixed(dns_domain: str | None, recorded: Mapping[str, Any]) -> list[Problem]:
    """Refuse another DNS domain than that of the running cluster, if the inventory names one."""
    found = find(load(recorded.get("cluster", "")), "networking.dnsDomain")
    if not dns_domain or not found or dns_domain == found:
        return []
    action = f"Set it to {found}. All pods have it in their resolv.conf, and certificates contain it."
    expected = f"{found}, as in the running cluster"
    return [Problem(CLUSTER, "cluster_dns_domain", dns_domain, expected, action, "FixedSetting")]


def unapplied(configuration: Mapping[str, Any], recorded: Mapping[str, Any]) -> list[Problem]:
    """Warn of other fields of ClusterConfiguration that the running cluster has with another value."""
    before = load(recorded.get("cluster", ""))
    if not before:
        return []
    others = {name: value for name, value in configuration.items() if name not in SECTIONS.values()}
    etcd = {name: value for name, value in (find(others, "etcd.local") or {}).items() if name != "dataDir"}
    if find(others, "etcd.local"):
        fixed_flags = {name: value for name, value in arguments(etcd.get("extraArgs")) if name in FIXED_FOR_ETCD}
        etcd["extraArgs"] = fixed_flags or None
        others["etcd"] = converted(before, {"local": etcd})
    return [
        Problem(
            host=CLUSTER,
            subject=f"cluster_configuration: {change.setting}",
            found=change.wanted,
            expected=f"{change.found}, as in the running cluster",
            action="The cluster keeps its value, because no run changes this field after the installation.",
            code="FixedSetting",
        )
        for change in changes(before, others)
    ]
