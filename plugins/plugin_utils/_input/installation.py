# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the installation method, and of the Kubernetes programs that a host already has."""

from __future__ import annotations

import difflib
import functools
import os
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._node.programs import FLAGS_FILE, FOLDERS
from ansible_collections.kubeadm.ha.plugins.module_utils._packages import apt

from . import advice

BINARIES = "binaries"
PACKAGES = "packages"
EXISTING = "existing"
METHODS = (BINARIES, PACKAGES, EXISTING)

PACKAGES_BIN_DIR = "/usr/bin"
PACKAGES_CNI_BIN_DIR = "/opt/cni/bin"
PACKAGE_MANAGERS = ("apt", "dnf")
# The oldest minor version in the repositories at pkgs.k8s.io (kubernetes/release, metadata.yaml of its packages).
OLDEST_PACKAGED_MINOR = 24
# The downloads, by their names in cluster_checksums.
FILES = ("kubeadm", "kubelet", "kubectl", "crictl", "cni_plugins", "containerd", "helm")
# Units in this folder override those of packages (systemd.unit(5)).
_ADMIN_UNITS = "/etc/systemd/system/"


@dataclass(frozen=True)
class Installation:
    """How a host gets its Kubernetes programs.

    Attributes:
        method: one of ``METHODS``.
        bin_dir: the folder for programs, with ``binaries``.
        cni_bin_dir: the folder for CNI plugins.
        repository: URL of the package repository; None for pkgs.k8s.io.
        key: the repository's key, or its URL; None for the key in the repository.
        checksums: SHA-256 by name of the download.
        downgrade: newer packages can be replaced.
        architecture: of the downloads; None for that of the host.
    """

    method: str = BINARIES
    bin_dir: str = "/usr/local/bin"
    cni_bin_dir: str = PACKAGES_CNI_BIN_DIR
    repository: str | None = None
    key: str | None = None
    checksums: Mapping[str, Any] | None = None
    downgrade: bool = False
    architecture: str | None = None

    @classmethod
    def from_variables(cls, variables: Mapping[str, Any]) -> Installation:
        """Read it from the variables of one host."""
        given = {
            "method": variables.get("cluster_install_method"),
            "bin_dir": variables.get("cluster_bin_dir"),
            "cni_bin_dir": variables.get("cluster_cni_bin_dir"),
            "repository": variables.get("cluster_package_repository"),
            "key": variables.get("cluster_package_key"),
            "checksums": variables.get("cluster_checksums"),
            "downgrade": variables.get("cluster_package_downgrade"),
            "architecture": variables.get("cluster_architecture"),
        }
        return cls(**{key: value for key, value in given.items() if value is not None})


def check_inventory(host: str, wanted: Installation, version: str) -> list[Problem]:
    """Every problem of the variables themselves. This needs no facts of the host."""
    problems = []
    if wanted.method == PACKAGES:
        problems += _check_packages(host, wanted, version)
    for name, checksum in sorted((wanted.checksums or {}).items(), key=str):
        if name not in FILES:
            near = difflib.get_close_matches(str(name), FILES, n=1)
            action = f"Did you mean {near[0]}?" if near else "Choose one of them."
            expected = f"one of {', '.join(FILES)}"
            problems.append(Problem(host, "name in cluster_checksums", repr(name), expected, action, "InvalidVariable"))
        elif not re.fullmatch(r"[0-9a-f]{64}", str(checksum)):
            problems.append(
                Problem(
                    host=host,
                    subject=f"cluster_checksums.{name}",
                    found=repr(checksum),
                    expected="64 hexadecimal digits in lower case",
                    action="Set the SHA-256 checksum of the download, as sha256sum prints it.",
                    code="InvalidVariable",
                )
            )
    return problems


def _check_packages(host: str, wanted: Installation, version: str) -> Iterable[Problem]:
    parsed = versions.find(version)  # None is a version that input.py refuses
    if parsed and parsed.minor < OLDEST_PACKAGED_MINOR and not wanted.repository:
        yield Problem(
            host=host,
            subject="cluster_install_method",
            found=f"packages, with Kubernetes {version}",
            expected=f"Kubernetes 1.{OLDEST_PACKAGED_MINOR} or later, because pkgs.k8s.io has no older packages",
            action="Set cluster_package_repository to a repository with this version, or cluster_install_method to "
            "binaries.",
            code="ConflictingVariables",
        )
    if wanted.repository and not wanted.repository.endswith("/"):
        yield Problem(
            host=host,
            subject="cluster_package_repository",
            found=wanted.repository,
            expected="a URL that ends with a slash",
            action="Add the slash.",
            code="InvalidVariable",
        )
    if wanted.cni_bin_dir != PACKAGES_CNI_BIN_DIR:
        yield Problem(
            host=host,
            subject="cluster_cni_bin_dir",
            found=wanted.cni_bin_dir,
            expected=f"{PACKAGES_CNI_BIN_DIR}, where the package kubernetes-cni installs the plugins",
            action="Remove this variable, or choose another cluster_install_method.",
            code="ConflictingVariables",
        )


def check_new_node(
    host: str,
    wanted: Installation,
    version: Version,
    programs: Mapping[str, Mapping[str, Any]],
    kubelet_unit: Mapping[str, Any],
    package_manager: str,
) -> list[Problem]:
    """Every reason why a host cannot become a node with this installation.

    Args:
        host: its inventory name.
        wanted: its installation.
        version: of the cluster.
        programs: the programs on the host; see ``programs.collect``.
        kubelet_unit: the unit of its kubelet; see there.
        package_manager: the name of the Ansible module that installs packages on this host.
    """
    if wanted.method == EXISTING:
        skewed = check_skew(host, version, programs, joins=True)
        return [*_missing(host, version, programs), *skewed, *_unit(host, kubelet_unit)]
    problems = _overriding(host, wanted, programs, kubelet_unit)
    if wanted.method == PACKAGES:
        problems += [*_packaged(host, wanted, version, programs), *_managed(host, wanted, package_manager)]
    return problems


def check_member(
    host: str,
    wanted: Installation,
    version: Version,
    programs: Mapping[str, Mapping[str, Any]],
    kubelet_unit: Mapping[str, Any],
) -> list[Problem]:
    """Every reason why the installation would change the programs of an existing node."""
    if wanted.method == EXISTING:
        return []
    return _overriding(host, wanted, programs, kubelet_unit) + [
        Problem(
            host=host,
            subject=f"{programs[name]['path']}",
            found=programs[name]["output"] or "no version",
            expected=f"v{version}",
            action=_without_answer(programs[name])
            or _back_to_version(name, programs[name], version)
            or f"This run does not change the version of a node. Upgrade it, or leave it out: {advice.without(host)}.",
            code=_version_code(name),
        )
        for name in ("kubeadm", "kubelet")
        if name in programs and programs[name]["version"] != str(version)
    ]


def check_taken_over(
    host: str, wanted: Installation, programs: Mapping[str, Mapping[str, Any]], kubelet_unit: Mapping[str, Any]
) -> tuple[list[Problem], list[Problem]]:
    """Check a node that the collection did not create: its programs and its unit must fit the installation.

    Returns:
        Errors and warnings.
    """
    refusals = check_kubelet_files(host, kubelet_unit)
    if wanted.method != BINARIES or refusals:
        return refusals, []
    path, unit = programs.get("kubelet", {}).get("path", ""), kubelet_unit.get("path") or ""
    if os.path.dirname(path) == PACKAGES_BIN_DIR != wanted.bin_dir:
        action = "Set cluster_install_method to packages, or to existing."
        expected = f"{wanted.bin_dir}/kubelet, as cluster_install_method binaries installs it"
        return [Problem(host, "kubelet", path, expected, action, "DuplicateProgram")], []
    flags = " ".join(f"--{name}" for name in kubelet_unit.get("flags", ()))
    if flags:
        action = (
            "Move them to KUBELET_EXTRA_ARGS in /etc/default/kubelet, because this run replaces the unit. Or set "
            "cluster_install_method to existing, which keeps it."
        )
        return [Problem(host, "kubelet.service", f"{flags} in the unit", "no such flags", action, "KubeletUnit")], []
    if not unit.startswith(_ADMIN_UNITS):
        return [], []
    action = "This run replaces it. To keep it, set cluster_install_method to existing."
    return [], [Problem(host, "kubelet.service", unit, "the unit of this collection", action, "KubeletUnit")]


def check_kubelet_files(host: str, kubelet_unit: Mapping[str, Any]) -> list[Problem]:
    """Refuse a node whose kubelet has other files than kubeadm's.

    With a unit of this collection, the kubelet would lose its settings. Without one, kubeadm could not change them.
    """
    unit = kubelet_unit.get("path")
    if "kubespray" in kubelet_unit:
        action = "Take the cluster over with site.yml first. See docs/kubespray.md."
        found, expected = "the files of kubespray", f"a unit that reads {FLAGS_FILE}"
        return [Problem(host, "kubelet.service", found, expected, action, "KubeletUnit")]
    if not unit or kubelet_unit.get("reads_flags") or kubelet_unit.get("own"):
        return []
    action = (
        "Another tool manages this kubelet. Operate the cluster with that tool, or change its kubelets to kubeadm's "
        "files first."
    )
    found, expected = f"{unit} without kubeadm's flags", f"a unit that reads {FLAGS_FILE}"
    return [Problem(host, "kubelet.service", found, expected, action, "KubeletUnit")]


def _without_answer(program: Mapping[str, Any]) -> str:
    """The advice for a program that has printed nothing. Empty for other programs."""
    if program["output"]:
        return ""
    return "It has crashed, or has not answered in time. Run it on the host, and check the load there with `uptime`."


def _back_to_version(name: str, program: Mapping[str, Any], version: Version) -> str:
    """What undoes an upgrade of the system that has also upgraded a package of Kubernetes. Empty for other programs."""
    is_newer = program["version"] is not None and versions.parse(program["version"]) > version
    if not is_newer or os.path.dirname(program["path"]) != PACKAGES_BIN_DIR:
        return ""
    return (
        "If an upgrade of the system has replaced it, install the old version again, and hold it: `apt-get install "
        f"--allow-downgrades --allow-change-held-packages '{name}={version}-*' && apt-mark hold {name}`, or "
        f"`dnf downgrade --disableexcludes=all {name}-{version}`. If upgrade.yml has done it, run that again."
    )


def _version_code(program: str) -> str:
    return f"{program.capitalize()}Version"


def check_skew(
    host: str, version: Version, programs: Mapping[str, Mapping[str, Any]], *, joins: bool = False
) -> list[Problem]:
    """Programs on a host whose versions do not work with the control plane's version.

    Args:
        host: its inventory name.
        version: of the control plane.
        programs: see ``programs.collect``.
        joins: the host joins the cluster with these programs.
    """
    rules = {
        "kubeadm": versions.kubeadm_rule,
        "kubelet": functools.partial(versions.kubelet_rule, joins=joins),
        "kubectl": versions.kubectl_rule,
    }
    problems = []
    for name, program in sorted(programs.items()):
        if program["version"] is None:
            rule: str | None = "a release of the form v1.x.y"
        else:
            rule = rules[name](versions.parse(program["version"]), version)
        if rule:
            found = f"{program['output'] or 'no version'} ({program['path']})"
            action = f"Install a {name} for Kubernetes {version}, or correct cluster_kubernetes_version."
            problems.append(Problem(host, name, found, rule, action, _version_code(name)))
    return problems


def check_nodes(version: Version, nodes: Mapping[str, Mapping[str, Any]]) -> list[Problem]:
    """Nodes of the running cluster whose kubelets are too old or too new for the control plane."""
    problems = []
    for name, node in sorted(nodes.items()):
        kubelet = versions.find(node["kubelet"])  # None is a custom build, which does not have to follow the rule
        rule = versions.kubelet_rule(kubelet, version) if kubelet else None
        if rule:
            action = "Upgrade this node."
            problems.append(Problem(f"node {name}", "kubelet", node["kubelet"], rule, action, _version_code("kubelet")))
    return problems


def _missing(host: str, version: Version, programs: Mapping[str, Any]) -> list[Problem]:
    return [
        Problem(
            host=host,
            subject=name,
            found="none",
            expected=f"one for Kubernetes {version}, because cluster_install_method is existing",
            action=f"Install it in the PATH, in {' or in '.join(FOLDERS)}, or choose another method.",
            code="MissingProgram",
        )
        for name in ("kubeadm", "kubelet")
        if name not in programs
    ]


def _unit(host: str, unit: Mapping[str, Any]) -> list[Problem]:
    if unit.get("reads_flags") and unit.get("path"):
        return []
    return [
        Problem(
            host=host,
            subject="kubelet.service",
            found=f"{unit['path']} without kubeadm's flags" if unit.get("path") else "no unit",
            expected=f"a unit that reads {FLAGS_FILE}",
            action="Install kubeadm's drop-in 10-kubeadm.conf, as in the packages of Kubernetes, or choose another "
            "cluster_install_method.",
            code="KubeletUnit",
        )
    ]


def _overriding(
    host: str, wanted: Installation, programs: Mapping[str, Mapping[str, Any]], unit: Mapping[str, Any]
) -> list[Problem]:
    """Programs and units on the host that would override the installed ones."""
    bin_dir = PACKAGES_BIN_DIR if wanted.method == PACKAGES else wanted.bin_dir
    first = FOLDERS[: FOLDERS.index(bin_dir)] if bin_dir in FOLDERS else FOLDERS
    problems = [
        Problem(
            host=host,
            subject=name,
            found=f"{programs[name]['path']}, which comes before {bin_dir} in the PATH",
            expected=f"only {bin_dir}/{name}",
            action="Remove it, or set cluster_install_method and cluster_bin_dir as it was installed.",
            code="DuplicateProgram",
        )
        for name in ("kubeadm", "kubelet")
        if name in programs and os.path.dirname(programs[name]["path"]) in first
    ]
    if wanted.method == PACKAGES:
        path = unit.get("path") or ""
        action = "Remove it and reload systemd, or set cluster_install_method as it was installed."
        problems += [
            Problem(host, "kubelet.service", found, "only the unit of the package", action, "KubeletUnit")
            for found in sorted({*unit.get("own", ()), *([path] if path.startswith(_ADMIN_UNITS) else [])})
        ]
    return problems


def _managed(host: str, wanted: Installation, package_manager: str) -> Iterable[Problem]:
    if package_manager not in PACKAGE_MANAGERS:
        yield Problem(
            host=host,
            subject="package manager",
            found="unknown" if package_manager == "auto" else package_manager,
            expected=" or ".join(PACKAGE_MANAGERS),
            action="Set cluster_install_method to binaries. Or install the programs yourself, and set it to existing.",
            code="PackageManager",
        )
    elif package_manager != "apt" and apt.is_armoured((wanted.key or "").encode()):
        action = "Write the key to a file on the host, and set the variable to its file:// URL."
        expected = f"a URL, as {package_manager} requires"
        yield Problem(host, "cluster_package_key", "the key itself", expected, action, "InvalidVariable")


def _packaged(
    host: str, wanted: Installation, version: Version, programs: Mapping[str, Mapping[str, Any]]
) -> list[Problem]:
    """Installed packages that apt holds at another version, or that are newer."""
    problems = []
    for name, program in sorted(programs.items()):
        if program["version"] in (None, str(version)) or os.path.dirname(program["path"]) != PACKAGES_BIN_DIR:
            continue
        found = f"v{program['version']}"
        if program["held"]:
            action = f"Run apt-mark unhold {name}, or set cluster_install_method to existing."
            problems.append(Problem(host, name, f"{found}, on hold", f"v{version}", action, "HeldPackage"))
        elif versions.parse(program["version"]) > version and not wanted.downgrade:
            action = "Correct cluster_kubernetes_version, or set cluster_package_downgrade to true."
            problems.append(Problem(host, name, found, f"v{version}, which is older", action, "Downgrade"))
    return problems
