# SPDX-License-Identifier: GPL-3.0-or-later
"""Another pod network or endpoint for the lab's cluster, such as STACK=calico+kube-vip.

No package has their images, so they come from the folder NETWORK_IMAGES.
"""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from .errors import LabError

NETWORKS = ("calico", "cilium", "flannel")
KUBE_VIP, NO_KUBE_PROXY = "kube-vip", "no-kube-proxy"
PARTS = (*NETWORKS, KUBE_VIP, NO_KUBE_PROXY)


def chosen() -> list[str]:
    """Return the parts in STACK."""
    text = os.environ.get("STACK", "")
    parts = set(filter(None, text.split("+")))
    if not parts <= set(PARTS):
        raise LabError("STACK", found=text, expected=f"some of {', '.join(PARTS)}, with + between them")
    if len(parts.intersection(NETWORKS)) > 1:
        raise LabError("STACK", found=text, expected="only one pod network")
    if NO_KUBE_PROXY in parts and "cilium" not in parts:
        raise LabError("STACK", found=text, expected=f"cilium with {NO_KUBE_PROXY}")
    return sorted(parts)


def folder(part: str) -> Path:
    return Path(os.environ.get("NETWORK_IMAGES", ""), part).resolve()


def archives(parts: Sequence[str]) -> list[Path]:
    """Return the images of these parts."""
    return [path for part in parts if part != NO_KUBE_PROXY for path in _required(part, "*.tar")]


def fingerprint() -> str:
    """Return a text that changes with each file of the chosen parts."""
    files = sorted(path for part in chosen() for path in folder(part).glob("*"))
    return "\n".join(f"{path} {path.stat().st_size} {path.stat().st_mtime_ns}" for path in files)


def add_variables(variables: dict[str, Any], parts: Sequence[str]) -> None:
    """Change the variables of the lab's inventory for these parts."""
    for part in parts:
        if part == KUBE_VIP:
            variables["cluster_virtual_ip_provider"] = KUBE_VIP
        elif part == NO_KUBE_PROXY:
            variables["cluster_kubeadm_skip_phases"].append("addon/kube-proxy")
        else:
            variables.update(cluster_network=part, **_variables_of_network(part))


def _variables_of_network(name: str) -> dict[str, Any]:
    if name == "cilium":
        entry = {"name": name, "chart": str(_required(name, "chart.tgz")[0])}
        values = [str(path) for path in folder(name).glob("values.yml")]
        return {"cluster_charts": [{**entry, "values_files": values}]}
    manifests = {"cluster_network_manifests": [str(_required(name, "manifest.yml")[0])]}
    # Not every kernel has IP-in-IP, and the lab's hosts cannot load modules.
    return {**manifests, "cluster_calico_mode": "vxlan"} if name == "calico" else manifests


def _required(part: str, pattern: str) -> list[Path]:
    paths = sorted(folder(part).glob(pattern))
    if not paths:
        raise LabError(
            f"{part} in STACK",
            found=f"no {folder(part) / pattern}",
            do=f"set NETWORK_IMAGES to a folder with {part}/{pattern}; see tests/lab/README.md",
        )
    return paths
