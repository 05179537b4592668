# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory of the lab's hosts, with the variables that depend on the version of Kubernetes."""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from . import cgroups, stack
from .artifacts.kubernetes import list_images
from .artifacts.mirror import crictl_version
from .cache import Cache
from .releases import Release, etcd_tag
from .settings import CLONE, CNI_VERSION, CONTROLLER_ADDRESS, HELM_VERSION, MIRROR_PORT

MIRROR = f"http://{CONTROLLER_ADDRESS}:{MIRROR_PORT}"
_LOAD_BALANCERS = re.compile(r"(?m)^( +)load_balancers:\n(\1 .*\n)*")


def variables(cache: Cache, offered: Sequence[Release]) -> dict[str, Any]:
    """Return the variables for the first release."""
    release, tag = offered[0], etcd_tag(cache, offered)
    programs = cache.get(release.programs) / "bin"
    found: dict[str, Any] = {
        "cluster_kubernetes_version": release.version,
        "cluster_release_url": f"{MIRROR}/release",
        "cluster_package_repository": f"{MIRROR}/core:/stable:/v1.{release.minor}/deb/",
        "cluster_crictl_url": f"{MIRROR}/cri-tools",
        "cluster_crictl_version": f"v{crictl_version(programs)}",
        "cluster_cni_plugins_url": f"{MIRROR}/cni-plugins",
        "cluster_cni_plugins_version": f"v{CNI_VERSION}",
        "cluster_helm_url": f"{MIRROR}/helm",
        "cluster_helm_version": f"v{HELM_VERSION}",
        # The mirror has no release of containerd. A test that serves one gets the default. So does a release
        # before 2.0, whose default is the containerd of the distribution.
        "cluster_container_runtime_version": (
            "{{ '' if cluster_containerd_url is defined or lab_before_2_0 is defined else 'distribution' }}"
        ),
        "cluster_kubeadm_skip_phases": [],
        "cluster_kubeadm_ignore_preflight_errors": [],
        "cluster_kubelet_configuration": {},
        "lab_images": list_images(programs, release.version, tag),
        "lab_etcd": {"imageTag": tag} if tag else {},
        "lab_versions": [other.version for other in offered],
    }
    if not (programs / "coredns").exists():
        found["cluster_kubeadm_skip_phases"] += ["addon/coredns"]
    # Hosts share the control groups of this machine. From 1.31 on, the kubelet needs this setting for version 1.
    if release.minor >= 31 and "memory" in cgroups.hierarchies():
        found["cluster_kubelet_configuration"]["failCgroupV1"] = False
        found["cluster_kubeadm_ignore_preflight_errors"] += ["SystemVerification"]
    stack.add_variables(found, stack.chosen())
    return found


def files(state: Path) -> tuple[Path, Path]:
    """The file with the variables and the folder with the inventory, in a lab's state directory."""
    return state / "kubernetes.yml", state / "inventory"


def kubeconfigs(state: Path) -> list[Path]:
    """The kubeconfigs that playbooks have written for the clusters of the lab, with the copies of former ones."""
    return [path for pattern in ("kubeconfig*", "*.kubeconfig") for path in state.glob(pattern) if path.is_file()]


def write_inventory(state: Path, topology: str | None, values: Mapping[str, Any]) -> None:
    """Write kubernetes.yml and the folder ``inventory``, which has links to it and to the files of the topology.

    Without a topology, an existing inventory keeps its own.
    """
    state.mkdir(parents=True, exist_ok=True)
    settings, inventory = files(state)
    settings.write_text(json.dumps(values, indent=2) + "\n")
    if topology or not (inventory / "group_vars").is_dir():
        source = CLONE / "inventories" / ("lab" if topology in (None, "stacked") else f"lab_{topology}")
        if inventory.is_symlink():
            inventory.unlink()
        shutil.rmtree(inventory, ignore_errors=True)
        common = inventory / "group_vars" / "all"
        common.mkdir(parents=True)
        if stack.KUBE_VIP in stack.chosen():
            (inventory / "hosts.yml").write_text(_LOAD_BALANCERS.sub("", (source / "hosts.yml").read_text()))
        else:
            (inventory / "hosts.yml").symlink_to(source / "hosts.yml")
        for file in (source / "group_vars" / "all").glob("*.yml"):
            (common / file.name).symlink_to(file)
        (common / "kubernetes.yml").symlink_to("../../../kubernetes.yml")


def read(state: Path) -> dict[str, Any]:
    """The variables of the running lab, or empty."""
    file, _inventory = files(state)
    return json.loads(file.read_text()) if file.exists() else {}
