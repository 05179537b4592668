# SPDX-License-Identifier: GPL-3.0-or-later
"""What the variables of `make soak` ask for: a cluster to start from, and steps. This file needs no lab."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path

import parts
import seeds
from steps import Step

FILE = Path("soak/plan.json")
"""Below the folder of a checkpoint."""


@dataclass(frozen=True)
class Plan:
    """One call of `make soak`.

    Attributes:
        first: the number of the first step to run. The build is step 0.
        versions: the value of KUBERNETES_VERSION.
        state: the state of the tests that takes the place of the build.
        checkpoint: the saved state with the cluster from before the step ``first``.
        parts: see parts.py.
    """

    seed: int
    lane: int
    steps: list[Step]
    first: int
    versions: str
    state: str = ""
    checkpoint: str = ""
    parts: list[str] = field(default_factory=list)

    def command(self, last: int) -> str:
        """Return the command for the steps up to this number."""
        chosen = "+".join(self.parts) or parts.NONE
        start = f"STATE={self.state}" if self.state else f"LANE={self.lane} PARTS={chosen}"
        steps = " ".join(map(str, self.steps[:last]))
        return f"make soak SEED={self.seed} {start} KUBERNETES_VERSION={self.versions} REPLAY='{steps}'"

    def write(self, folder: Path) -> None:
        (folder / FILE).write_text(json.dumps(asdict(self) | {"steps": [str(step) for step in self.steps]}))


def read(saved: Path, variables: Mapping[str, str]) -> Plan:
    """Return the plan, or raise a ValueError. ``saved`` is the folder with the saved states."""

    def number(name: str, default: int) -> int:
        text = variables.get(name) or str(default)
        if not text.isdecimal():
            raise ValueError(f"{name}: found {text!r}, expected a number")
        return int(text)

    state = variables.get("STATE", "")
    if state and variables.get("PARTS"):
        raise ValueError(f"PARTS: the state {state} decides this. Leave it out.")
    replay = [Step.parse(text) for text in variables.get("REPLAY", "").split()]
    if state and state not in seeds.STATE_SHAPES:
        plan = _of_checkpoint(saved, state)
        for name in ("SEED", "LANE", "STEPS", "FROM"):
            if variables.get(name):
                raise ValueError(f"{name}: the state {state} decides this. Leave it out; REPLAY chooses other steps.")
        return replace(plan, steps=plan.steps[: plan.first - 1] + replay) if replay else plan

    seed, lane = number("SEED", 1), number("LANE", 1)
    if state and lane != 1:
        raise ValueError(f"LANE: the state {state} needs the whole lab. Leave LANE out.")
    versions = variables.get("KUBERNETES_VERSION") or ("" if variables.get("KUBERNETES_PROGRAMS") else "1.33:1.34")
    steps, first = replay or seeds.steps(seed, number("STEPS", 10)), number("FROM", 0)
    if first > len(steps):
        raise ValueError(f"FROM: found {first}, expected at most {len(steps)}, which is the number of steps")
    chosen = [] if state else parts.choose(seed, seeds.shape(seed), variables)
    return Plan(seed, lane, steps, first, versions, state, parts=chosen)


def _of_checkpoint(saved: Path, name: str) -> Plan:
    known = sorted(folder.name for folder in saved.glob("*") if (folder / FILE).exists())
    if name not in known:
        raise ValueError(f"STATE: found {name!r}, expected one of {', '.join([*seeds.STATE_SHAPES, *known])}")
    try:
        fields = json.loads((saved / name / FILE).read_text())
        return Plan(**fields | {"steps": [Step.parse(text) for text in fields["steps"]], "checkpoint": name})
    except (ValueError, TypeError, KeyError) as error:
        raise ValueError(f"STATE: {name} is damaged ({error}). Run `tests/lab/lab forget {name}`.") from error
