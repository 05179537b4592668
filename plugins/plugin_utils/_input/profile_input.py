# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Contradictions between the security profile and the other variables. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import SECTIONS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find

from .profile_parts import ANONYMOUS, KUBELET_CERTIFICATES, POD_SECURITY, VARIABLES, Profile

_DISABLED_BY = {
    ("disable-admission-plugins", "PodSecurity"): POD_SECURITY,
    ("feature-gates", "AnonymousAuthConfigurableEndpoints=false"): ANONYMOUS,
}


def _turn_off_advice(names: list[str]) -> str:
    assignments = [f"{VARIABLES[name][0]} to {str(VARIABLES[name][1]).lower()}" for name in names]
    return f"set {' and '.join(assignments)}."


def _settings_against_kubelet_certificates(applied: Mapping[str, Mapping[str, Any]]) -> Iterator[str]:
    for field in ("serverTLSBootstrap", "featureGates.RotateKubeletServerCertificate"):
        if find(applied["cluster_kubelet_configuration"], field) is False:
            yield f"{field}: false in cluster_kubelet_configuration"
    flags = dict(arguments(find(applied["cluster_configuration"], "controllerManager.extraArgs")))
    if {*flags.get("controllers", "").split(",")} & {"-csrsigning", "-certificatesigningrequest-signing-controller"}:
        yield "--controllers without the signer of certificates in cluster_configuration"


def check(profile: Profile, version: Version, applied: Mapping[str, Mapping[str, Any]]) -> Iterator[Problem]:
    """Check configurations that have the right form against the profile; see ``Inventory.applied``."""
    yield from _check_parts(profile, version, applied)
    yield from _check_flags(profile, applied["cluster_configuration"])
    yield from _check_volumes(profile, applied["cluster_configuration"])


def _check_parts(profile: Profile, version: Version, applied: Mapping[str, Mapping[str, Any]]) -> Iterator[Problem]:
    for name in profile.on:
        first_minor, turn_off = VARIABLES[name][3], _turn_off_advice([name])
        if version.minor < first_minor:
            found, expected = f"Kubernetes {version}", f"1.{first_minor} or later"
            yield Problem(CLUSTER, name, found, expected, f"Upgrade first, or {turn_off}", "UnsupportedSetting")
        if name == KUBELET_CERTIFICATES:
            for found in _settings_against_kubelet_certificates(applied):
                action = f"Remove it, or {turn_off}"
                yield Problem(CLUSTER, name, found, "no such setting beside it", action, "ConflictingVariables")


def _check_flags(profile: Profile, cluster: Mapping[str, Any]) -> Iterator[Problem]:
    for flag, value in arguments(find(cluster, "apiServer.extraArgs")):
        names = [name for name in profile.on if re.fullmatch(profile.part(name).excludes, flag)]
        names += sorted(profile.on.keys() & {_DISABLED_BY.get((flag, setting), "") for setting in value.split(",")})
        if names:
            found, action = f"--{flag} in cluster_configuration", f"Remove it, or {_turn_off_advice(names)}"
            yield Problem(CLUSTER, " and ".join(names), found, "no such flag beside it", action, "ConflictingVariables")


def _check_volumes(profile: Profile, cluster: Mapping[str, Any]) -> Iterator[Problem]:
    for pod, section in SECTIONS.items():
        paths = {file.path for file in profile.all_files() if pod in file.pods}
        for volume in find(cluster, f"{section}.extraVolumes") or ():
            if volume["mountPath"] in paths or volume["name"].startswith(constants.OWN_VOLUME):
                subject, action = f"cluster_configuration.{section}.extraVolumes", "Remove it. The run adds it itself."
                found = f"the volume {volume['name']} for {volume['mountPath']}"
                yield Problem(
                    CLUSTER, subject, found, "no volume for a file that the run mounts", action, "ConflictingVariables"
                )
