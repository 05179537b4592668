# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of a cluster whose programs the user supplies: a pod network, kube-vip and containerd 2. Needs no lab."""

from __future__ import annotations

import random
from collections.abc import Mapping
from pathlib import Path

from kubelab.stack import KUBE_VIP, NO_KUBE_PROXY
from seeds import Shape

CALICO, CILIUM, CONTAINERD_2 = "calico", "cilium", "containerd2"
NONE = "none"


def possible(shape: Shape) -> list[str]:
    """A bundle would need the parts from their registries, and the lab's settings for them are those of IPv4."""
    if shape.bundle:
        return []
    if shape.families != (4,):
        return [CONTAINERD_2]
    endpoints = [KUBE_VIP] if shape.endpoint == "virtual_ip" else []
    return [CALICO, CILIUM, NO_KUBE_PROXY, *endpoints, CONTAINERD_2]


def of_seed(seed: int, shape: Shape) -> list[str]:
    chance = random.Random(f"parts {seed}")
    network = chance.choice([[CALICO], [CALICO], [CILIUM], [CILIUM, NO_KUBE_PROXY]])
    others = [part for part in (KUBE_VIP, CONTAINERD_2) if chance.random() < 2 / 3]
    return [part for part in network + others if part in possible(shape)]


def lack(part: str, variables: Mapping[str, str]) -> str:
    """Return what is missing for this part, or an empty text."""
    if part == CONTAINERD_2:
        variable, pattern = "CONTAINERD_PROGRAMS", "containerd"
    else:
        variable, pattern = "NETWORK_IMAGES", f"{CILIUM if part == NO_KUBE_PROXY else part}/*.tar"
    if variables.get(variable) and any(Path(variables[variable]).glob(pattern)):
        return ""
    return f"{variable} names no folder with {pattern}"


def choose(seed: int, shape: Shape, variables: Mapping[str, str]) -> list[str]:
    """Return the parts in PARTS, or else those of the seed that are present. Raise a ValueError for wrong ones."""
    text = variables.get("PARTS")
    if not text:
        return [part for part in of_seed(seed, shape) if not lack(part, variables)]
    given = [] if text == NONE else text.split("+")
    for part in given:
        if part not in possible(shape):
            raise ValueError(f"PARTS: found {part!r}, expected for this seed: {', '.join([*possible(shape), NONE])}")
        if missing := lack(part, variables):
            raise ValueError(f"PARTS: found {part}, but {missing}")
    if CALICO in given and CILIUM in given:
        raise ValueError(f"PARTS: found {text}, expected only one pod network")
    if NO_KUBE_PROXY in given and CILIUM not in given:
        raise ValueError(f"PARTS: found {text}, expected {CILIUM} with {NO_KUBE_PROXY}")
    return given
