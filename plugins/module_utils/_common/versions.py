# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubernetes versions, and what depends on them."""

from __future__ import annotations

import re
from typing import NamedTuple

PROVEN = "proven"
OTHER_PROGRAMS = "accepted, not tested with upstream's programs"
ACCEPTED = "accepted, not tested"
# The supported minors. The collection has the rules of all of them. Tests build clusters of the proven ones with
# programs from upstream's source. 1.35 and 1.36 have run only as built from the source of OpenShift's MicroShift.
MINORS = {
    **dict.fromkeys(range(20, 39), ACCEPTED),
    **dict.fromkeys((20, *range(30, 35)), PROVEN),
    **dict.fromkeys((35, 36), OTHER_PROGRAMS),
}
OLDEST_MINOR, NEWEST_MINOR = min(MINORS), max(MINORS)

_VERSION = re.compile(r"^v?1\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)$")


class Version(NamedTuple):
    """A Kubernetes release. Versions compare in the order of releases."""

    minor: int
    patch: int

    def __str__(self) -> str:
        return f"1.{self.minor}.{self.patch}"


def parse(text: str) -> Version:
    """``"1.20.2"`` or ``"v1.20.2"`` as a Version.

    Raises:
        ValueError: it has another form. Pre-releases and builds are not supported.
    """
    match = _VERSION.match(str(text).strip())
    if match is None:
        raise ValueError(f"{text!r} is not a Kubernetes version of the form 1.x.y")
    return Version(int(match.group(1)), int(match.group(2)))


def find(text: object) -> Version | None:
    """The version in this text, or None if it has another form. See ``parse``."""
    try:
        return parse(str(text))
    except ValueError:
        return None


def described(version: Version) -> str:
    """A version of ``MINORS`` with its status, such as ``1.20.2 (proven)``."""
    return f"{version} ({MINORS[version.minor]})"


def config_api(kubeadm: Version) -> str:
    """The newest version of ``kubeadm.k8s.io`` that this kubeadm supports.

    Source: cmd/kubeadm/app/util/config/common.go of 1.20 and 1.36; the release notes of 1.22 and 1.31.
    """
    if kubeadm.minor >= 31:
        return "v1beta4"
    if kubeadm.minor >= 22:
        return "v1beta3"
    return "v1beta2"


def kubelet_config_map(version: Version) -> str:
    """The ConfigMap in kube-system that joining kubelets read. From 1.24 on, its name has no version."""
    return "kubelet-config" if version.minor >= 24 else f"kubelet-config-1.{version.minor}"


# The tags of the pause image, by the first minor with each (kubeadm's constants, from minikube's table of images).
_PAUSE = {36: "3.10.2", 34: "3.10.1", 31: "3.10", 26: "3.9", 25: "3.8", 24: "3.7", 23: "3.6", 22: "3.5", 21: "3.4.1"}


def image_repository(version: Version) -> str:
    """kubeadm's default registry, which changed in 1.25 (release notes of 1.25)."""
    return "registry.k8s.io" if version.minor >= 25 else "k8s.gcr.io"


def sandbox_image(version: Version, repository: str | None = None) -> str:
    """The pause image, which is a setting of the container runtime."""
    tag = next((tag for minor, tag in _PAUSE.items() if version.minor >= minor), "3.2")
    return f"{repository or image_repository(version)}/pause:{tag}"


def cri_socket(socket: str, version: Version) -> str:
    """The socket of a container runtime in kubeadm's form: with ``unix://`` from 1.24 on, a path before."""
    path = socket.removeprefix("unix://")
    return f"unix://{path}" if version.minor >= 24 else path


# Joining kubelets may be three minor versions older than kubeadm from this minor on. Before, one version was the limit.
_LENIENT_KUBEADM = 29
# Kubelets may be three minor versions older than the control plane from this minor on. Before, the limit was two.
_LENIENT_CONTROL_PLANE = 28


def kubeadm_rule(kubeadm: Version, control_plane: Version) -> str | None:
    """The versions of kubeadm that can join hosts to this control plane; None if this one can."""
    if kubeadm.minor == control_plane.minor:
        return None
    return f"1.{control_plane.minor}.x, the cluster's minor version"


def kubelet_rule(kubelet: Version, control_plane: Version, *, joins: bool = False) -> str | None:
    """The kubelets that this control plane supports; None if it supports this one.

    Args:
        kubelet: its version.
        control_plane: the version of the API servers.
        joins: kubeadm adds the node in this run. Its preflight check KubeletVersion has a stricter limit.
    """
    if kubelet.minor > control_plane.minor:
        return f"at most 1.{control_plane.minor}.x, the API server's minor version"
    oldest = oldest_kubelet(control_plane)
    if joins:
        oldest = max(oldest, control_plane.minor - (3 if control_plane.minor >= _LENIENT_KUBEADM else 1))
    if kubelet.minor < oldest:
        return f"at least 1.{oldest}.x for a control plane of 1.{control_plane.minor}.x"
    return None


def oldest_kubelet(control_plane: Version) -> int:
    """The minor version of the oldest supported kubelet (version skew policy)."""
    return control_plane.minor - (3 if control_plane.minor >= _LENIENT_CONTROL_PLANE else 2)


def kubectl_rule(kubectl: Version, control_plane: Version) -> str | None:
    """The versions of kubectl that this control plane supports; None if it supports this one (version skew policy)."""
    if abs(kubectl.minor - control_plane.minor) <= 1:
        return None
    return f"1.{control_plane.minor - 1}.x to 1.{control_plane.minor + 1}.x"
