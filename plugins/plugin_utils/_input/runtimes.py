# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which release of its container runtime a host gets, and from which playbook. Pure.

site.yml installs it on new hosts. Only upgrade.yml changes it on nodes and etcd members.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, invalid_variable
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes, runtime_files
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import (
    CONTAINERD,
    CRIO,
    DOCKER,
    RuntimeVersion,
    parse_version,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.containerd_imports import CRI_V1
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.runtime_releases import fits

VERSION = "cluster_container_runtime_version"
_ROLE_SOURCES = ("container_runtime_packages", "container_runtime_repository")
_USER_SOURCES = ("cluster_containerd_repository", *_ROLE_SOURCES)
_MIRRORS = ("cluster_release_url", "cluster_package_repository")
URL = "cluster_containerd_url"
_CRI_SETTINGS, _REGISTRY_MIRRORS = "cluster_containerd_cri_settings", "cluster_registry_mirrors"
VARIABLES = (
    _CRI_SETTINGS,
    _REGISTRY_MIRRORS,
    VERSION,
    URL,
    "cluster_container_runtime",
    "cluster_containerd_settings",
    "cluster_crio_repository",
    *_USER_SOURCES,
    *_MIRRORS,
)

DISTRIBUTION = "distribution"
"""The value of ``VERSION`` with which a host gets the package of its distribution."""
DEFAULT_CONTAINERD = "2.3.7"
"""For hosts without containerd. From Kubernetes 1.38 on, it also replaces containerd 1. 2.3 has long-term support."""


@dataclass(frozen=True)
class Runtime:
    """The container runtime that the inventory describes for a host.

    Attributes:
        name: a key of ``container_runtimes.RUNTIMES``.
        version: a release, or a minor version of CRI-O; empty for any.
        is_set: the user has set the version. Otherwise it is a default.
        replaces_1: the default release of containerd is also for hosts with containerd 1.
        lacks_mirror: Kubernetes comes from a mirror, and containerd has none. So its server may be out of reach.
        obstacle: why a host without containerd cannot get the default release.
        mirrored: the registries in ``cluster_registry_mirrors``.
    """

    name: str = CONTAINERD
    version: str = ""
    is_set: bool = False
    replaces_1: bool = False
    lacks_mirror: bool = False
    obstacle: str = ""
    mirrored: frozenset[str] = frozenset()

    @classmethod
    def from_variables(cls, values: Mapping[str, Any], kubernetes: Version) -> Runtime:
        """Read those of ``VARIABLES`` that a host has."""
        return replace(cls._with_version(values, kubernetes), mirrored=frozenset(values.get(_REGISTRY_MIRRORS) or ()))

    @classmethod
    def _with_version(cls, values: Mapping[str, Any], kubernetes: Version) -> Runtime:
        """CRI-O follows Kubernetes if its repository does."""
        name, minor = values.get("cluster_container_runtime", CONTAINERD), f"1.{kubernetes.minor}"
        if values.get(VERSION, DISTRIBUTION) != DISTRIBUTION:
            return cls(name, values[VERSION], is_set=True)
        if name == CONTAINERD and VERSION not in values and not values.keys() & _USER_SOURCES:
            return cls._default_containerd(values, kubernetes)
        repository_follows = f"/v{minor}/" in values.get("cluster_crio_repository", f"/v{minor}/")
        if name == CRIO and repository_follows and not values.keys() & _ROLE_SOURCES:
            return cls(name, minor)
        return cls(name)

    @classmethod
    def _default_containerd(cls, values: Mapping[str, Any], kubernetes: Version) -> Runtime:
        if kubernetes.minor >= 38:
            return cls(version=DEFAULT_CONTAINERD, replaces_1=True)
        version = parse_version(DEFAULT_CONTAINERD)
        if container_runtimes.incompatible("", CONTAINERD, version, kubernetes):
            return cls(obstacle=f"Kubernetes {kubernetes} does not work with it")
        if _unread_settings(version, values):
            return cls(obstacle="cluster_containerd_settings has settings of another version")
        return cls(version=DEFAULT_CONTAINERD, lacks_mirror=URL not in values and any(map(values.get, _MIRRORS)))

    @property
    def is_default_containerd(self) -> bool:
        return self.name == CONTAINERD and bool(self.version) and not self.is_set

    def reported(self, release: str) -> str:
        """Return a release in the form in which a node reports it."""
        return f"{'cri-o' if self.name == CRIO else self.name}://{release}"

    def differs(self, installed: str, *, has_archives: bool = False) -> bool:
        """Return whether upgrade.yml replaces the installed release, which is empty if it is unknown.

        No package manager updates a containerd from upstream's archives. So it follows the default's patch release.
        """
        if not self.version or fits(installed, self.version):
            return False
        if self.is_set:
            return True
        if not installed:
            return False
        if self.name != CONTAINERD:
            return parse_version(installed) < parse_version(self.version)
        if has_archives and parse_version(installed) == parse_version(self.version):
            return _numbers(installed) < _numbers(self.version)
        return self.replaces_1 and parse_version(installed) < (2, 0)

    def for_site(self, installed: str, *, is_member: bool, has_archives: bool = False) -> str:
        """Return the version that site.yml gives to the role. An empty text keeps what the host has."""
        if self.is_default_containerd and installed:
            # An interrupted run may have installed the package, and not yet the archive.
            is_behind = has_archives and _numbers(installed) < _numbers(self.version)
            return self.version if (is_behind or self.differs(installed)) and not is_member else ""
        may_install = not is_member and (self.is_set or not installed)
        return self.version if may_install or fits(installed, self.version) else ""


def _numbers(release: str) -> list[int]:
    return [int(part) for part in release.split(".")]


def check_inventory(host: str, values: Mapping[str, Any], kubernetes: Version) -> list[Problem]:
    """Return why a host cannot get the runtime in its variables."""
    wanted = Runtime.from_variables(values, kubernetes)
    return _check_version(host, wanted, values, kubernetes) + _check_mirrors(wanted, values.get(_CRI_SETTINGS) or {})


def _check_mirrors(wanted: Runtime, cri: Mapping[str, Any]) -> list[Problem]:
    registry = cri.get("registry", {})
    if wanted.name != CONTAINERD or not isinstance(registry, Mapping):  # another check reports such a value
        return []
    configs = registry.get("configs", {})
    if not isinstance(configs, Mapping) or not all(isinstance(config, Mapping) for config in configs.values()):
        subject, action = f"{_CRI_SETTINGS}.registry.configs", "Write the settings of each registry below its name."
        return [invalid_variable(subject, "another form", "a mapping for each registry", action)]
    return runtime_files.mixed_mirrors(cri, wanted.mirrored)


def _check_version(host: str, wanted: Runtime, values: Mapping[str, Any], kubernetes: Version) -> list[Problem]:
    if not wanted.is_set:
        return []
    version, repository = parse_version(wanted.version), values.get("cluster_crio_repository")
    if wanted.name == DOCKER or (wanted.name == CRIO and repository == ""):
        expected = f"none, because {wanted.name} comes from the repositories of the host"
        return [Problem(host, VERSION, wanted.version, expected, "Remove it for this host.", "ConflictingVariables")]
    if wanted.name == CONTAINERD:
        unread = _unread_settings(version, values)
        return container_runtimes.incompatible(host, CONTAINERD, version, kubernetes) + unread
    if repository is None and "container_runtime_repository" not in values and version != (1, kubernetes.minor):
        expected = f"a release of CRI-O 1.{kubernetes.minor}, as in the repository for Kubernetes {kubernetes}"
        action = "Correct it, remove it, or set cluster_crio_repository."
        return [Problem(host, VERSION, wanted.version, expected, action, "ConflictingVariables")]
    return []


def _unread_settings(version: RuntimeVersion, values: Mapping[str, Any]) -> list[Problem]:
    settings = values.get("cluster_containerd_settings", {})
    return runtime_files.unread_settings(version, settings) if _are_tables(settings) else []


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
