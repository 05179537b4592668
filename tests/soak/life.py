# SPDX-License-Identifier: GPL-3.0-or-later
"""The life of one cluster: its build, its steps, and the report of a failure."""

import fcntl
import os
import shutil
import time
import traceback

import commands
import interruptions
import workload
from episodes import Episode
from invariants import expect_working, follow_advice
from lab_cluster import LANES, Cluster
from owner import create_owner
from runs import Attempt, Command, must
from support import lab
from traffic import Writer

LONGEST_GAP_SECONDS = 20
"""For how long the application may give no answer, in a step without a dead host or a restore."""


def live(seed, lane, steps, first):
    """Return the exit status. With ``first``, continue on the existing cluster at the step with this number."""
    if lane not in LANES:
        return f"LANE: found {lane}, expected one of {[*LANES]}"
    interruptions.require_own_lab()
    os.environ["LAB_SERVERS"] = " ".join(LANES[lane].servers)  # they get more processor time than workers
    cluster = Cluster(seed, lane)
    if first:
        cluster.load()
    cluster.folder.mkdir(parents=True, exist_ok=True)
    with (cluster.folder.parent / f"lane-{cluster.memory.lane}").open("a+") as claim:
        try:
            fcntl.flock(claim, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return f"Another soak runs in lane {cluster.memory.lane}. Wait for it, or set another LANE."
        claim.seek(0)
        if first and claim.read().split()[-1:] != [str(seed)]:
            return f"Another seed has replaced the cluster of seed {seed}. Start without FROM."
        print(seed, file=claim, flush=True)
        return _report(cluster, seed, steps, first)


def _report(cluster, seed, steps, first):
    number, began = first, time.monotonic()
    try:
        for passed, text in _steps(cluster, steps, first):
            cluster.note(f"seed {seed} step {passed:2} ok {time.monotonic() - began:4.0f} s  {text}", shown=True)
            number, began = passed + 1, time.monotonic()
            cluster.save()
    except (Exception, KeyboardInterrupt):
        cluster.save()
        command = f"make soak SEED={seed} LANE={cluster.memory.lane}"
        cluster.note(
            f"{traceback.format_exc(limit=-3)}\n"
            f"seed {seed} step {number} FAILED at commit {interruptions.commit()}. Logs: {cluster.folder}\n"
            f"Replay:   {command} REPLAY='{' '.join(map(str, steps[: number or 1]))}'\n"
            f"Continue: {command} REPLAY='{' '.join(map(str, steps))}' FROM={number}",
            shown=True,
        )
        return 1
    cluster.note(f"seed {seed}: steps {first or 1} to {len(steps)} passed", shown=True)
    return 0


def _build(cluster):
    shutil.rmtree(cluster.folder)
    cluster.folder.mkdir(0o700)
    create_owner(cluster.folder)
    cluster.clear_lane()
    cluster.install(*cluster.hosts)
    commands.fill_bundle(cluster)
    must(cluster, Command("site"))
    workload.install(cluster.api)


def _steps(cluster, steps, first):
    """Yield the number and the summary of each step that has passed. The build is step 0."""
    if first:
        lab("power-on", *cluster.hosts)
        follow_advice(cluster, None, lambda command: Attempt(cluster, command).complete())
    else:
        _build(cluster)
    visitor = workload.Visitor(cluster)
    visitor.start()
    writer = Writer("soak", per_second=0.5, kind="secrets", client=cluster.api)
    writer.written = cluster.memory.written
    with writer:
        if not cluster.memory.snapshots:
            commands.perform(cluster, commands.snapshot(cluster, 0))
        if not first:
            expect_working(cluster, writer)
            yield 0, "build"
        visitor.longest_gap()
        for number, step in [*enumerate(steps, 1)][max(first - 1, 0) :]:
            cluster.note(f"step {number}: {step}")
            if step.operation == "reset" and number == len(steps):
                commands.reset_all(cluster)
                yield number, f"{step}: all hosts"
                return
            outcomes = Episode(cluster, step).play()
            expect_working(cluster, writer)
            gap = visitor.longest_gap()
            if step.operation != "restore" and step.fault not in ("dies", "late", "undone"):
                assert gap < LONGEST_GAP_SECONDS, f"the application gave no answer for {gap:.0f} s"
            yield number, f"{step}: {', '.join(outcomes)}"
