# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an upgrade asks of kubeadm. The real step and its rehearsal use the same commands."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterable

from .._common import versions, yaml_text
from .._etcd import static_pod as etcd_pod
from .._kubeadm import patches
from .._kubeadm.command import Kubeadm, flags
from .._kubernetes import dns
from .._node import static_pods

UNKNOWN_PLUGINS = "CoreDNSUnsupportedPlugins"
"""The preflight check that fails for plugins in the Corefile that kubeadm does not know."""


def for_control_plane(
    version: versions.Version, configuration: str, patch_folder: str, ignored: Collection[str], is_checked: bool = False
) -> list[str]:
    """Return the arguments that upgrade the control plane pods of this host, without etcd.

    Args:
        version: the new one.
        configuration: the text of the ClusterConfiguration.
        patch_folder: see ``stacked_etcd.patched``.
        ignored: preflight checks.
        is_checked: whether the command of ``preflight`` has run.
    """
    option = "--patches" if version.minor >= 22 else "--experimental-patches"
    skipped = ["addon/coredns"] if dns.stays_in_upgrade(configuration, version.minor) else []
    skipped += ["preflight"] if is_checked else []
    command = _command(version, configuration, ignored)
    return [*command, "--etcd-upgrade=false", f"{option}={patch_folder}", *flags(skip_phases=skipped)]


def preflight(version: versions.Version, configuration: str, ignored: Collection[str]) -> list[str]:
    """Return the arguments that run only the checks of this command; none if this kubeadm cannot do that."""
    return _command(version, configuration, ignored, "phase", "preflight") if version.minor >= 32 else []


def _command(version: versions.Version, configuration: str, ignored: Collection[str], *phase: str) -> list[str]:
    if not is_first(version, configuration):
        return ["upgrade", "node", *phase, *flags(ignore_preflight_errors=ignored)]
    # A single controller manager creates no pods for some time after the restart of its API server.
    ignored = also_ignoring(ignored, "CreateJob")
    return ["upgrade", "apply", *phase, f"v{version}", "--yes", *flags(ignore_preflight_errors=ignored)]


def is_first(version: versions.Version, configuration: str) -> bool:
    """Whether no control plane has completed its upgrade. ``kubeadm upgrade node`` would take the former version."""
    return versions.find(yaml_text.load(configuration, "ConfigMap kubeadm-config").get("kubernetesVersion")) != version


def kubelet_patches(version: versions.Version) -> list[str]:
    """Return the option with which the kubelet gets this host's patches."""
    return [f"--patches={patches.FOLDER}"] if os.path.isdir(patches.FOLDER) and version.minor >= 25 else []


def ignores(ignored: Iterable[str], check: str) -> bool:
    return bool({"all", check.lower()} & {name.lower() for name in ignored})


def also_ignoring(ignored: Collection[str], check: str) -> list[str]:
    """kubeadm refuses the name of a check beside ``all``."""
    return [*ignored] if ignores(ignored, check) else [*ignored, check]


def with_version(configuration: str, version: versions.Version) -> str:
    """The text of a ClusterConfiguration for another version."""
    cluster = yaml_text.load(configuration, "ConfigMap kubeadm-config")
    return yaml_text.rewrite(configuration, {**cluster, "kubernetesVersion": f"v{version}"})


def images(kubeadm: Kubeadm, config: str) -> list[str]:
    """Return the images that kubeadm pulls on a control plane. For ``config``, see ``init_phase.configuration``."""
    return kubeadm.run(["config", "images", "list"], config=config).split()


def image_of(name: str, listed: Iterable[str]) -> str:
    """Return the image of a program, such as ``etcd``; empty if the cluster does not have it."""
    return next((image for image in listed if f"/{name}:" in image), "")


def is_newer_etcd(image: str, manifest: str) -> bool:
    new, present = (etcd_pod.numbers(etcd_pod.version_of(name)) for name in (image, static_pods.image_of(manifest)))
    return new > present
