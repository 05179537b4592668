# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the manifests of the pod network from files and URLs."""

from __future__ import annotations

import contextlib
import hashlib
import http.client
import os
from collections.abc import Iterable, Mapping
from typing import IO, Any

from ansible.module_utils.urls import open_url

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from ..._input import calico, documents, limits, pod_network, subnets
from . import artifacts

TIMEOUT_SECONDS = 30


def load(variables: Mapping[str, Any], folder: str | None) -> tuple[list[pod_network.Document], list[Problem]]:
    """Read and check the manifests of the pod network.

    Args:
        variables: values of ``cluster_*`` variables, by name, without problems in ``pod_network.check_choice``.
        folder: the base of relative paths.

    Returns:
        The objects to apply, and every problem.
    """
    network = variables.get("cluster_network") or pod_network.BRIDGE
    if network not in pod_network.FROM_MANIFESTS or pod_network.is_chart(variables):
        return [], []
    read, problems = read_all(sources(variables), folder, variables.get("cluster_bundle"))
    pods = subnets.parse(variables["cluster_pod_subnet"])
    bin_dir = variables.get("cluster_cni_bin_dir")
    objects, more = pod_network.prepare(network, read, pods, bin_dir, complete=not problems)
    if network == pod_network.CALICO and not problems and not more:
        more = calico.configure(objects, variables.get(calico.VARIABLE) or "", pods)
    return objects, problems + more


def sources(variables: Mapping[str, Any]) -> list[pod_network.Source]:
    """Those of the pod network."""
    given, version = variables.get("cluster_network_manifests") or [], str(variables["cluster_kubernetes_version"])
    return (
        []
        if pod_network.is_chart(variables)
        else pod_network.sources(variables.get("cluster_network") or "", given, version)
    )


def read_all(
    wanted: Iterable[pod_network.Source], folder: str | None, bundle: str | None = None
) -> tuple[list[tuple[str, list[Any]]], list[Problem]]:
    """Read manifests. A bundle has those with a URL.

    Returns:
        For each readable manifest its path or URL and its documents, and a problem for each of the others.
    """
    read, problems = [], []
    for source in wanted:
        try:
            local = os.path.join(bundle, artifacts.manifest(source.place).path) if bundle and source.is_url else ""
            content = fetch(pod_network.Source(local or source.place, source.checksum), folder)
            if documents.is_template(source.place, documents.decoded(content)):
                raise ValueError("a template (Ansible resolves no template in a manifest)")
            loader = documents.ObjectLoader if source.is_url else documents.StrictLoader
            loaded = documents.load(content, limits.MANIFEST, loader)
        except documents.RepeatedKey as error:
            problems.append(error.problem(source.place))
        except limits.TooLarge as error:
            problems.append(error.problem(CLUSTER, source.place))
        except (OSError, ValueError, http.client.HTTPException) as error:
            found = " ".join(str(error).split())
            expected = f"a readable manifest{f' with checksum {source.checksum}' if source.checksum else ''}"
            action = "Correct cluster_network_manifests, or the file."
            if source.is_url and bundle:
                action = "Copy the bundle again, or run bundle.yml with this inventory."
            elif source.is_url:
                action = (
                    "Set https_proxy on the controller. Or download the file, and set cluster_network_manifests to it."
                )
            problems.append(Problem(CLUSTER, source.place, found, expected, action, "UnreadableManifest"))
        else:
            if pod_network.has_objects(loaded):
                read.append((source.place, loaded))
            else:
                action = "Create the file again, or remove it from cluster_network_manifests."
                problems.append(Problem(CLUSTER, source.place, "no object", "at least one", action, "InvalidManifest"))
    return read, problems


def fetch(source: pod_network.Source, folder: str | None) -> bytes:
    """Read or download a manifest. Downloads with a checksum are cached for later runs.

    Raises:
        OSError: it cannot be read.
        ValueError: it is too large, or has another checksum.
    """
    if not source.is_url:
        with open(os.path.join(folder or "", os.path.expanduser(source.place)), "rb") as stream:
            return _verified(stream, source)
    kept = os.path.join(_cache(), source.checksum.partition(":")[2]) if source.checksum else None
    if kept:
        with contextlib.suppress(OSError, ValueError), open(kept, "rb") as stream:
            return _verified(stream, source)
    content = _verified(open_url(source.place, timeout=TIMEOUT_SECONDS, follow_redirects="safe"), source)
    if kept:
        with contextlib.suppress(OSError):  # no cache without a home directory
            write_atomic(kept, content, 0o600)
    return content


def _verified(stream: IO[bytes], source: pod_network.Source) -> bytes:
    content = stream.read(limits.MANIFEST.size + 1)
    limits.MANIFEST.check(len(content))
    if getattr(stream, "length", None):  # with a size, a download that ends early raises nothing
        raise ValueError("a download that ends early")
    found = f"sha256:{hashlib.sha256(content).hexdigest()}"
    if source.checksum and found != source.checksum:
        raise ValueError(f"checksum {found}")
    return content


def _cache() -> str:
    """The folder of cached manifests. Their names are their checksums (XDG Base Directory Specification)."""
    base = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    return os.path.join(base, "kubeadm.ha", "manifests")
