# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The downloads that a cluster needs, and their paths in a bundle. Pure."""

from __future__ import annotations

import hashlib
import posixpath
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

from ..._input.charts.release import Release

PROGRAM, PACKAGE, IMAGE, MANIFEST, CHART = KINDS = ("program", "package", "image", "manifest", "chart")


class Platform(NamedTuple):
    """The system of a host, such as ``debian-12``, and its architecture."""

    system: str
    architecture: str

    @property
    def has_apt(self) -> bool:
        return not self.system.startswith(("rhel-", "centos-", "rocky-", "almalinux-", "ol-"))

    @property
    def packages(self) -> str:
        """Return the path of the index of its packages in a bundle."""
        return f"packages/{self.system}/{self.architecture}/Packages"


@dataclass(frozen=True, order=True)
class Artifact:
    """One download.

    Attributes:
        kind: one of ``KINDS``.
        name: with the tag or digest for an image.
        version: empty if it is in the name, or if any will do.
        architecture: empty if it has none.
        system: the operating system of a package.
        source: its URL. For a package, that of its own repository if it has one. Empty for an image.
        sha256: empty if the inventory has none.
        checksum_url: where the server has the checksum of a program.
    """

    kind: str
    name: str
    version: str = ""
    architecture: str = ""
    system: str = ""
    source: str = ""
    sha256: str = ""
    checksum_url: str = ""

    def __str__(self) -> str:
        return " ".join(filter(None, (self.kind, self.name, self.version, self.system, self.architecture)))

    @property
    def path(self) -> str:
        """Return its file in a bundle, or the index for a package. A program's path does not depend on the mirror."""
        if self.kind == PROGRAM:
            release = re.fullmatch(r".*/(v\d+\.\d+[^/]*/.*)", self.source)
            if release and self.name != "helm":
                return f"programs/{release[1]}"
            return f"programs/{posixpath.basename(self.source)}"
        if self.kind == PACKAGE:
            return Platform(self.system, self.architecture).packages
        if self.kind == IMAGE:
            name = re.sub("[^a-zA-Z0-9.-]", "_", self.name.replace("_", "__"))
            return f"images/{self.architecture}/{name[:240]}.tar"
        name = re.sub("[^a-zA-Z0-9.-]", "_", "-".join(filter(None, (self.name, self.version))))
        if self.kind == CHART:
            name = name.removesuffix(".tgz") + ".tgz"
        origin = hashlib.sha256(self.source.encode()).hexdigest()[:8]
        return f"{self.kind}s/{origin}-{name}"


def program(
    name: str, version: str, architecture: str, url: str, sha256: str = "", suffix: str = ".sha256"
) -> Artifact:
    return Artifact(PROGRAM, name, version, architecture, source=url, sha256=sha256, checksum_url=url + suffix)


def helm(cluster: Mapping[str, Any], architecture: str, system: str = "linux", sha256: str = "") -> Artifact:
    server, version = cluster["cluster_helm_url"], cluster["cluster_helm_version"]
    url = f"{server}/helm-{version}-{system}-{architecture}.tar.gz"
    return program("helm", version, architecture, url, sha256, ".sha256sum")


def chart(release: Release) -> Artifact:
    if release.manifest:
        return manifest(release.manifest, release.checksum)
    sha256 = release.checksum.partition(":")[2]
    return Artifact(CHART, release.chart_name, release.version, source=release.address, sha256=sha256)


def manifest(url: str, checksum: str | None = None) -> Artifact:
    name = posixpath.basename(url.partition("?")[0])
    return Artifact(MANIFEST, name, source=url, sha256=(checksum or "").partition(":")[2])


class Reference(NamedTuple):
    """The parts of an image's name. Source: docker/distribution's reference/normalize.go."""

    registry: str
    path: str
    tag: str
    digest: str

    @classmethod
    def parse(cls, text: str) -> Reference:
        name, _at, digest = text.partition("@")
        if tagged := re.fullmatch(r"(.*):([^:/\]]*)", name):
            name, tag = tagged[1], tagged[2]
        else:
            tag = "" if digest else "latest"
        registry, _slash, path = name.partition("/")
        if not path or not (registry == "localhost" or re.search("[.:]", registry)):
            registry, path = "docker.io", name
        registry = registry.replace("index.docker.io", "docker.io")
        if registry == "docker.io" and "/" not in path:
            path = f"library/{path}"
        return cls(registry, path, tag, digest)

    def __str__(self) -> str:
        tag = f":{self.tag}" if self.tag else ""
        digest = f"@{self.digest}" if self.digest else ""
        return f"{self.registry}/{self.path}{tag}{digest}"

    def matches(self, text: str) -> bool:
        """Return whether the text names this image. Without a tag and a digest, it names all versions."""
        pattern = self.parse(text)
        if (pattern.registry, pattern.path) != (self.registry, self.path):
            return False
        has_version = ":" in text.rpartition("/")[2]
        if not has_version:
            return True
        return pattern.tag in ("", self.tag) and pattern.digest in ("", self.digest)

    def names(self, digest: str) -> list[str]:
        """Return the names under which a container runtime has to know the image."""
        name = f"{self.registry}/{self.path}"
        if self.tag:
            return [f"{name}:{self.tag}", f"{name}@{digest}"]
        return [f"{name}@{digest}"]


def containers(value: Any) -> Iterator[Mapping[str, Any]]:
    """Yield the containers with an image in objects of any kind."""
    if isinstance(value, Mapping):
        for name, inner in value.items():
            if name in ("containers", "initContainers") and isinstance(inner, list):
                yield from filter(_has_image, inner)
            else:
                yield from containers(inner)
    elif isinstance(value, (list, tuple)):
        for inner in value:
            yield from containers(inner)


def _has_image(container: Any) -> bool:
    if not isinstance(container, Mapping) or not isinstance(container.get("image"), str):
        return False
    return container["image"] not in ("", "auto")  # Istio's webhook replaces the placeholder "auto"
