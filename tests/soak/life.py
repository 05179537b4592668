# SPDX-License-Identifier: GPL-3.0-or-later
"""The life of one cluster: its start, its steps, and the report of a failure."""

import fcntl
import os
import time
import traceback
from collections.abc import Iterable, Iterator
from contextlib import ExitStack
from dataclasses import replace
from typing import TextIO

import checkpoints
import commands
import interruptions
import workload
from episodes import Episode
from invariants import expect_working, wait_until_working
from lab_cluster import LANES, Cluster
from plans import Plan
from starts import CATALOG, start
from support import STATE, lab
from traffic import Writer

LONGEST_GAP_SECONDS = 20
"""For how long the application may give no answer, in a step without a dead host or a restore."""


def live(plan):
    """Return the exit status."""
    if plan.lane not in LANES:
        return f"LANE: found {plan.lane}, expected one of {[*LANES]}"
    interruptions.require_own_lab()
    cluster = Cluster(plan.seed, plan.lane, plan.state, plan.parts)
    uses_running_cluster = plan.first and not plan.checkpoint
    if uses_running_cluster:
        try:
            cluster.load()
        except FileNotFoundError:
            return f"Seed {plan.seed} has no cluster. Start without FROM."
        plan = replace(plan, lane=cluster.memory.lane, state=cluster.memory.state, parts=cluster.memory.parts)
    os.environ["LAB_SERVERS"] = " ".join(cluster.lane.servers)  # they get more processor time than workers
    cluster.folder.mkdir(parents=True, exist_ok=True)
    lanes = set(LANES) if plan.state or plan.checkpoint else {plan.lane}
    with ExitStack() as stack:
        try:
            claims = _claim(lanes, stack)
        except BlockingIOError:
            if len(lanes) > 1:
                return "Another soak runs, and STATE needs the whole lab. Wait for it."
            return f"Another soak runs in lane {plan.lane}. Wait for it, or set another LANE."
        for claim in claims:
            claim.seek(0)
            if uses_running_cluster and claim.read().split()[-1:] != [str(plan.seed)]:
                return f"Another seed has replaced the cluster of seed {plan.seed}. Start without FROM."
            print(plan.seed, file=claim, flush=True)
        stack.callback(cluster.close)
        return Life(cluster, plan, other_lanes=set(LANES) - lanes).report()


def _claim(lanes: Iterable[int], stack: ExitStack) -> list[TextIO]:
    """Lock these lanes until the stack closes, or raise a BlockingIOError. Their files list the seeds so far."""
    claims = [stack.enter_context((STATE / f"soak/lane-{lane}").open("a+")) for lane in lanes]
    for claim in claims:
        fcntl.flock(claim, fcntl.LOCK_EX | fcntl.LOCK_NB)
    return claims


class Life:
    """Runs a plan. ``checkpoint`` names the saved state from before the present step, if there is one."""

    def __init__(self, cluster: Cluster, plan: Plan, other_lanes: set[int]) -> None:
        self.cluster = cluster
        self.plan = plan
        self.other_lanes = other_lanes
        self.checkpoint = plan.checkpoint

    def report(self) -> int:
        cluster, plan = self.cluster, self.plan
        number, began = plan.first, time.monotonic()
        try:
            for passed, text in self._steps():
                seconds = time.monotonic() - began
                cluster.note(f"seed {plan.seed} step {passed:2} ok {seconds:4.0f} s  {text}", shown=True)
                number, began = passed + 1, time.monotonic()
                cluster.save()
                self._forget_checkpoint()
        except (Exception, KeyboardInterrupt):
            cluster.save()
            self._report_failure(number)
            return 1
        cluster.note(f"seed {plan.seed}: steps {plan.first or 1} to {len(plan.steps)} passed", shown=True)
        return 0

    def _report_failure(self, number: int) -> None:
        plan = self.plan
        lines = [
            traceback.format_exc(limit=-3),
            f"seed {plan.seed} step {number} FAILED at commit {interruptions.commit()}. Logs: {self.cluster.folder}",
            f"Replay on a new cluster:          {plan.command(number or 1)}",
            f"Continue on the cluster as it is: {plan.command(len(plan.steps))} FROM={number}",
        ]
        if self.checkpoint:
            lines.append(f"Continue from before this step:   make soak STATE={self.checkpoint}")
        self.cluster.note("\n".join(lines), shown=True)

    def _steps(self) -> Iterator[tuple[int, str]]:
        """Yield the number and the summary of each step that has passed. The build is step 0."""
        cluster, plan = self.cluster, self.plan
        start(cluster, plan)
        visitor = workload.Visitor(cluster)
        visitor.start()
        writer = Writer("soak", per_second=0.5, kind="secrets", client=cluster.api)
        writer.written = cluster.memory.written
        with writer:
            if not cluster.memory.snapshots:
                commands.perform(cluster, commands.snapshot(cluster, 0))
            if plan.checkpoint or not plan.first:
                expect_working(cluster, writer)
            if not plan.first:
                yield 0, f"state {plan.state}" if plan.state else "build"
            for number, step in [*enumerate(plan.steps, 1)][max(plan.first - 1, 0) :]:
                if not self.checkpoint:
                    self._save_checkpoint(number)
                visitor.longest_gap()  # the pause of a save or a boot is not that of the step
                cluster.note(f"step {number}: {step}", shown=True)
                if step.operation == "reset" and number == len(plan.steps):
                    commands.reset_all(cluster)
                    yield number, f"{step}: all hosts"
                    return
                outcomes = Episode(cluster, step).play()
                expect_working(cluster, writer)
                gap = visitor.longest_gap()
                if step.operation != "restore" and step.fault not in ("dies", "late", "undone"):
                    assert gap < LONGEST_GAP_SECONDS, f"the application gave no answer for {gap:.0f} s"
                yield number, f"{step}: {', '.join(outcomes)}"

    def _save_checkpoint(self, number: int) -> None:
        cluster = self.cluster
        # With the time in its name, a replay does not replace the checkpoint of an earlier failure.
        name = f"soak-{self.plan.seed}-step-{number}-{time.strftime('%m%d-%H%M%S')}"
        with ExitStack() as stack:
            try:
                _claim(self.other_lanes, stack)
            except BlockingIOError:
                cluster.note(f"no save before step {number}, because it would freeze the other soak", shown=True)
                return
            cluster.save()  # first, so that the saved disks have each write that the test remembers
            lab("save", name)
        plan = replace(self.plan, first=number, versions=os.environ["KUBERNETES_VERSION"])  # with patch versions
        checkpoints.add_files(CATALOG.folder(name), plan, cluster.folder, cluster.bundle)
        self.checkpoint = name
        wait_until_working(cluster)

    def _forget_checkpoint(self) -> None:
        name, self.checkpoint = self.checkpoint, ""
        if name and name == self.plan.checkpoint:
            self.cluster.note(f"The state stays for another try. Delete it: tests/lab/lab forget {name}", shown=True)
        elif name:
            lab("forget", name)
