# SPDX-License-Identifier: GPL-3.0-or-later
"""The scenarios that `make test-chaos` runs."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.releases import order
from operations import OPERATIONS, Upgrade
from scenarios import Build, External, Replace, ScaleUp, Scenario

SCENARIOS: dict[str, type[Scenario]] = {one.name: one for one in (Build, ScaleUp, Replace, External, *OPERATIONS)}


def choose(only: str, versions: Sequence[str]) -> list[Scenario]:
    """The scenarios that have points for CHAOS_ONLY and that the lab can run.

    Args:
        only: see ``matches``. It can begin with the name of a scenario. Then the others are not needed.
        versions: those of the lab. Clusters start with the first one.
    """
    first = only.partition("/")[0]
    found = [SCENARIOS[first]] if first in SCENARIOS else [*SCENARIOS.values()]
    has_newer = max(versions, key=order) != versions[0]
    left_out = [kind for kind in found if issubclass(kind, Upgrade) and not has_newer]
    if left_out:
        print("Left out: upgrades. They need two versions: KUBERNETES_VERSION=OLDER:NEWER.")
    return [kind() for kind in found if kind not in left_out]
