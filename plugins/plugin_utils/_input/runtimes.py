# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which release of its container runtime a host gets, and from which playbook. Pure.

site.yml installs it on new hosts. Only upgrade.yml changes it on nodes and etcd members.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._host import container_runtimes, runtime_files
from ansible_collections.kubeadm.ha.plugins.module_utils._host.container_runtimes import (
    CONTAINERD,
    CRIO,
    DOCKER,
    parse_version,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._host.containerd_imports import CRI_V1
from ansible_collections.kubeadm.ha.plugins.module_utils._host.runtime_releases import fits

VERSION = "cluster_container_runtime_version"
_ROLE_SOURCES = ("container_runtime_packages", "container_runtime_repository")
_USER_SOURCES = ("cluster_containerd_repository", "cluster_bundle", *_ROLE_SOURCES)
VARIABLES = (
    VERSION,
    "cluster_container_runtime",
    "cluster_containerd_settings",
    "cluster_crio_repository",
    *_USER_SOURCES,
)

DEFAULT_CONTAINERD = "2.3.4"
"""It replaces containerd 1 from Kubernetes 1.38 on. 2.3 is a release with long-term support."""


@dataclass(frozen=True)
class Runtime:
    """The container runtime that the inventory describes for a host.

    Attributes:
        name: a key of ``container_runtimes.RUNTIMES``.
        version: a release, or a minor version of CRI-O; empty for any.
        is_set: the user has set the version. Otherwise it follows from that of Kubernetes.
    """

    name: str = CONTAINERD
    version: str = ""
    is_set: bool = False

    @classmethod
    def from_variables(cls, values: Mapping[str, Any], kubernetes: Version) -> Runtime:
        """Read those of ``VARIABLES`` that a host has. CRI-O follows Kubernetes if its repository does."""
        name, minor = values.get("cluster_container_runtime", CONTAINERD), f"1.{kubernetes.minor}"
        if VERSION in values:
            return cls(name, values[VERSION], is_set=True)
        if name == CONTAINERD and kubernetes.minor >= 38 and not values.keys() & _USER_SOURCES:
            return cls(name, DEFAULT_CONTAINERD)
        repository_follows = f"/v{minor}/" in values.get("cluster_crio_repository", f"/v{minor}/")
        if name == CRIO and repository_follows and not values.keys() & _ROLE_SOURCES:
            return cls(name, minor)
        return cls(name)

    def reported(self, release: str) -> str:
        """Return a release in the form in which a node reports it."""
        return f"{'cri-o' if self.name == CRIO else self.name}://{release}"

    def differs(self, installed: str) -> bool:
        """Return whether upgrade.yml replaces the installed release, which is empty if it is unknown."""
        if not self.version or fits(installed, self.version):
            return False
        if self.is_set:
            return True
        if not installed:
            return False
        if self.name == CONTAINERD:
            return parse_version(installed) < (2, 0)
        return parse_version(installed) < parse_version(self.version)

    def for_site(self, installed: str, *, is_member: bool) -> str:
        """Return the version that site.yml gives to the role. An empty text keeps what the host has."""
        if self.name == CONTAINERD and not self.is_set and installed:
            return self.version if self.differs(installed) and not is_member else ""
        may_install = not is_member and (self.is_set or not installed)
        return self.version if may_install or fits(installed, self.version) else ""


def check_inventory(host: str, values: Mapping[str, Any], kubernetes: Version) -> list[Problem]:
    """Return why a host cannot get the version in its variables."""
    wanted = Runtime.from_variables(values, kubernetes)
    if not wanted.is_set:
        return []
    version, repository = parse_version(wanted.version), values.get("cluster_crio_repository")
    if wanted.name == DOCKER or (wanted.name == CRIO and repository == ""):
        expected = f"none, because {wanted.name} comes from the repositories of the host"
        return [Problem(host, VERSION, wanted.version, expected, "Remove it for this host.", "ConflictingVariables")]
    if wanted.name == CONTAINERD:
        settings = values.get("cluster_containerd_settings", {})
        unread = runtime_files.unread_settings(version, settings) if _are_tables(settings) else []
        return container_runtimes.incompatible(host, CONTAINERD, version, kubernetes) + unread
    if repository is None and "container_runtime_repository" not in values and version != (1, kubernetes.minor):
        expected = f"a release of CRI-O 1.{kubernetes.minor}, as in the repository for Kubernetes {kubernetes}"
        action = "Correct it, remove it, or set cluster_crio_repository."
        return [Problem(host, VERSION, wanted.version, expected, action, "ConflictingVariables")]
    return []


def _are_tables(settings: Mapping[str, Any]) -> bool:
    """Return whether the settings of the CRI plugin are mappings. Another check reports other values."""
    plugins = settings.get("plugins", {})
    return isinstance(plugins, Mapping) and isinstance(plugins.get(CRI_V1, {}), Mapping)


def check_member(host: str, wanted: Runtime, installed: str, kubernetes: Version) -> list[Problem]:
    """Return the warnings of site.yml about the release on a node or etcd member."""
    if not wanted.differs(installed):
        return container_runtimes.deprecated(host, wanted.reported(installed), kubernetes) if installed else []
    action = "This run keeps it. To change it, run upgrade.yml."
    return [Problem(host, wanted.name, installed or "no version", wanted.version, action, "ContainerRuntimeVersion")]


def check_change(host: str, wanted: Runtime, installed: str) -> list[Problem]:
    """Refuse an older minor version, which may not read the data of a newer one."""
    if not installed or parse_version(installed) <= parse_version(wanted.version):
        return []
    action = (
        f"Set {VERSION} to a release of {parse_version(installed)} or later. To go back, remove the host and add it."
    )
    return [Problem(host, wanted.name, f"version {installed}", f"{wanted.version} or older", action, "Downgrade")]
