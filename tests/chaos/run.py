# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests all points of all scenarios. An interrupted session continues where it stopped.

CHAOS_ONLY: test only points whose key contains this text or matches this pattern, even if they were tested before.
CHAOS_SECONDS: start no new trial after this number of seconds.
CHAOS_CHAIN: interrupt at up to this number of points before a run is completed. With 1, the session takes much longer,
but it shows which point causes a failure.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

from interruptions import GRACE_SECONDS, commit, require_own_lab
from kubelab.lab import Lab
from points import WAYS, Point, Results, matches
from release import RELEASE
from scenario_choice import choose
from scenarios import KEPT, Scenario
from support import ROOT, STATE, lab

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

# Outside the lab's folder, which `lab down` removes.
RESULTS = ROOT / ".cache" / "chaos" / "outcomes.jsonl"


def run_trial(scenario: Scenario, trial: list[Point], grace: float) -> tuple[dict[Point, bool | None], str]:
    """Run one trial. Return whether each point was survived, and the reason of a failure."""
    scenario.begin()
    reached: list[Point] = []
    try:
        for point in trial:
            started = time.monotonic()
            if scenario.interrupt(point, grace):
                reached.append(point)
            if len(trial) > 1:
                print(f"    {time.monotonic() - started:5.0f} s  {point.key}", flush=True)
        scenario.finish()
        survived, why = True, ""
    except (AssertionError, RequestFailed, OSError, subprocess.TimeoutExpired) as error:
        survived, why = False, str(error)
        scenario.discard()
        keep_logs(trial[-1])
    missed = "the run ended before it reached this point" if survived and len(reached) < len(trial) else ""
    return {point: survived if point in reached else None for point in trial}, why or missed


def keep_logs(point: Point) -> None:
    """Copy the logs and journals of a failed trial, before the hosts are removed."""
    folder = KEPT / "failed" / point.key.replace("/", "_").replace(" ", "_")
    folder.mkdir(parents=True, exist_ok=True)
    for path in (STATE / "logs").glob("chaos-*"):
        shutil.copy2(path, folder)
    for machine in Lab.active().installed:
        if journal := machine.journal():
            with (folder / f"journal-{machine.host.name}.log").open("w") as stream:
                words = ["journalctl", f"--directory={journal}", "--lines=3000", "--no-pager"]
                subprocess.run(words, stdout=stream, stderr=subprocess.DEVNULL, check=False)


def summary(everything: list[Point], results: Results) -> int:
    """Print the results so far. Return the exit code."""
    outcomes = [results.outcomes[point.key] for point in everything if point.key in results.outcomes]
    for outcome in outcomes:
        if not outcome.survived:
            print(f"{'NOT REACHED' if outcome.survived is None else 'NOT SURVIVED'} {outcome.point}: {outcome.why}")
    tried = [outcome for outcome in outcomes if outcome.survived is not None]
    survived = sum(bool(outcome.survived) for outcome in tried)
    print(f"{len(everything)} points, {len(tried)} tried, {survived} survived")
    return 0 if survived == len(everything) else 1


def main() -> int:
    only = os.environ.get("CHAOS_ONLY", "")
    latest = time.monotonic() + float(os.environ.get("CHAOS_SECONDS", "inf"))
    chain = int(os.environ.get("CHAOS_CHAIN", "20"))
    results, version = Results(RESULTS), commit()
    require_own_lab()
    try:
        scenarios = choose(only, RELEASE.offered)
        ways = [way for way in WAYS if f"/{way}/" in only] or WAYS
        selected = [point for scenario in scenarios for trial in scenario.trials(ways) for point in trial]
        selected = [point for point in selected if not only or matches(point, only)]
        left = {point for point in selected if only or point.key not in results.outcomes}
        current: Scenario | None = None
        # Points that a chain did not reach are tried in another chain, and finally alone.
        for links in (chain, chain, 1):
            trials = [(one, trial) for one in scenarios for trial in one.trials(ways, links, left.__contains__)]
            print(f"{len(selected)} points; now testing {len(left)} in {len(trials)} trials", flush=True)
            for scenario, trial in trials:
                if time.monotonic() > latest:
                    print("The time limit is reached. Run the same command again to continue.")
                    return summary(selected, results)
                if scenario is not current:
                    scenario.discard()  # another scenario has used the hosts
                    current = scenario
                started = time.monotonic()
                outcomes, why = run_trial(scenario, trial, GRACE_SECONDS if links == 1 else 0.0)
                seconds = time.monotonic() - started
                for point, survived in outcomes.items():
                    if survived is not None or links == 1:
                        results.add(point, survived, seconds, len(trial), "" if survived else why, version)
                        left.discard(point)
                    result = {True: "survived", False: f"NOT SURVIVED: {why}", None: f"not reached. {why}"}[survived]
                    print(f"{len(left)} left  {seconds:5.0f} s  {point.key}: {result}", flush=True)
        return summary(selected, results)
    finally:
        lab("down")


if __name__ == "__main__":
    sys.path.insert(0, str(Path(__file__).parent))
    sys.exit(main())
