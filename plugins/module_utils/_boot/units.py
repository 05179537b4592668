# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What systemd knows about the last boot, and about the next one."""

from __future__ import annotations

import glob
from collections.abc import Mapping
from dataclasses import dataclass

from .._system import commands, systemd

Unit = Mapping[str, str]

_PULLED_IN = ("WantedBy", "RequiredBy", "TriggeredBy", "UpheldBy")
_PROPERTIES = (
    *("Id", "LoadState", "ActiveState", "UnitFileState", "FragmentPath", "SourcePath", "Where", "What", "Options"),
    *("Type", "After", "InactiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic", *_PULLED_IN),
)


@dataclass(frozen=True)
class LastBoot:
    """Times in seconds since the start of the kernel.

    Attributes:
        began: systemd began to mount. What is older is from the initial RAM disk, or from outside a container.
        ended: it had started the services.
    """

    began: float
    ended: float


def show(run: commands.Runner, *names: str) -> list[dict[str, str]]:
    """Return the properties of units. A name can be a pattern for active units, or the path of a mount point."""
    properties = f"--property={','.join(_PROPERTIES)}"
    return systemd.properties(commands.output_of(run, "systemctl", "show", properties, "--", *names))


def last_boot(run: commands.Runner) -> LastBoot:
    targets = show(run, "local-fs-pre.target", "local-fs.target", "basic.target", "multi-user.target")
    times = [active_since(target) for target in targets if active_since(target)]
    return LastBoot(began=min(times, default=0), ended=max(times, default=0))


def active_since(unit: Unit) -> float:
    return int(unit.get("ActiveEnterTimestampMonotonic") or 0) / 1e6


def was_started_by_systemd(unit: Unit) -> bool:
    """Return whether the unit took time to start. A mount of another program is active at once."""
    return unit.get("InactiveExitTimestampMonotonic") != unit.get("ActiveEnterTimestampMonotonic")


def is_pulled_in(unit: Unit) -> bool:
    return any(unit.get(name) for name in _PULLED_IN)


def is_left_out(unit: Unit) -> bool:
    """Return whether the boot does not start a unit that could be enabled."""
    state = unit.get("UnitFileState")
    if state == "enabled-runtime":  # generators also have this state, and they run at each boot
        return bool(glob.glob(f"/run/systemd/system/*.wants/{glob.escape(unit['Id'])}"))
    return state == "masked" or (state == "disabled" and not is_pulled_in(unit))
