# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the manifests of the pod network from files and URLs."""

from __future__ import annotations

import contextlib
import hashlib
import io
import os
from collections.abc import Iterable, Mapping
from typing import Any

import yaml
from ansible.module_utils.urls import open_url

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from . import pod_network, subnets

TIMEOUT_SECONDS = 30
_TEXT = "tag:yaml.org,2002:str"


class ManifestLoader(getattr(yaml, "CSafeLoader", yaml.SafeLoader)):  # type: ignore[misc]
    """Reads YAML as kubectl does: dates and values such as ``10:30`` are text."""

    def __init__(self, content: str | bytes) -> None:
        # The parser in C accepts no subclass of str, and ansible-core 2.18 marks the results of modules with one.
        super().__init__(io.StringIO(content) if isinstance(content, str) else content)

    def resolve(self, kind: type[yaml.Node], value: Any, implicit: Any) -> str:
        tag: str = super().resolve(kind, value, implicit)
        name = tag.rpartition(":")[2]
        if kind is yaml.ScalarNode and (name == "timestamp" or (name in ("int", "float") and ":" in value)):
            return _TEXT
        return tag


def load(variables: Mapping[str, Any], folder: str | None) -> tuple[list[pod_network.Document], list[Problem]]:
    """Read and check the manifests of the pod network.

    Args:
        variables: values of ``cluster_*`` variables, by name, without problems in ``pod_network.check_choice``.
        folder: the base of relative paths.

    Returns:
        The objects to apply, and every problem.
    """
    network = variables.get("cluster_network") or pod_network.BRIDGE
    if network not in pod_network.FROM_MANIFESTS:
        return [], []
    manifests = variables.get("cluster_network_manifests") or []
    wanted = pod_network.sources(network, manifests, str(variables["cluster_kubernetes_version"]))
    read, problems = read_all(wanted, folder)
    pods = subnets.parse(variables["cluster_pod_subnet"])
    bin_dir = variables.get("cluster_cni_bin_dir")
    objects, more = pod_network.prepare(network, read, pods, bin_dir, complete=not problems)
    return objects, problems + more


def read_all(
    wanted: Iterable[pod_network.Source], folder: str | None
) -> tuple[list[tuple[str, list[Any]]], list[Problem]]:
    """Read manifests.

    Returns:
        For each readable manifest its path or URL and its documents, and a problem for each of the others.
    """
    read, problems = [], []
    for source in wanted:
        try:
            read.append((source.place, list(yaml.load_all(fetch(source, folder), Loader=ManifestLoader))))
        except (OSError, ValueError, yaml.YAMLError) as error:
            found = " ".join((_where(error) if isinstance(error, yaml.YAMLError) else str(error)).split())
            expected = f"a readable manifest{f' with checksum {source.checksum}' if source.checksum else ''}"
            action = "Correct cluster_network_manifests, or the file."
            if source.is_url:
                action = (
                    "Set https_proxy on the controller. Or download the file, and set cluster_network_manifests to it."
                )
            problems.append(Problem(CLUSTER, source.place, found, expected, action, "UnreadableManifest"))
    return read, problems


def _where(error: yaml.YAMLError) -> str:
    """The error and its line. The text of the line may be secret, and is left out."""
    mark = getattr(error, "problem_mark", None)
    return f"{getattr(error, 'problem', 'invalid YAML')}" + (f" in line {mark.line + 1}" if mark else "")


def fetch(source: pod_network.Source, folder: str | None) -> bytes:
    """Read or download a manifest. Downloads with a checksum are cached for later runs.

    Raises:
        OSError: it cannot be read.
        ValueError: it has another checksum.
    """
    if not source.is_url:
        with open(os.path.join(folder or "", os.path.expanduser(source.place)), "rb") as stream:
            return _verified(stream.read(), source)
    kept = os.path.join(_cache(), source.checksum.partition(":")[2]) if source.checksum else None
    if kept:
        with contextlib.suppress(OSError, ValueError), open(kept, "rb") as stream:
            return _verified(stream.read(), source)
    content = _verified(open_url(source.place, timeout=TIMEOUT_SECONDS, follow_redirects="safe").read(), source)
    if kept:
        with contextlib.suppress(OSError):  # no cache without a home directory
            write_atomic(kept, content, 0o600)
    return content


def _verified(content: bytes, source: pod_network.Source) -> bytes:
    found = f"sha256:{hashlib.sha256(content).hexdigest()}"
    if source.checksum and found != source.checksum:
        raise ValueError(f"checksum {found}")
    return content


def _cache() -> str:
    """The folder of cached manifests. Their names are their checksums (XDG Base Directory Specification)."""
    base = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    return os.path.join(base, "kubeadm.ha", "manifests")
