# SPDX-License-Identifier: GPL-3.0-or-later
"""One step on the lab: its operation meets its fault, the user follows the advice, and the operation gets done."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor

import commands
import interruptions
import obstacles
import signs
from invariants import ask_health, complaints, follow_advice, is_ready, wait_for_calm
from runs import Attempt
from steps import Step
from support import eventually, lab

FEWEST_CHANGES = {
    "upgrade": 12,
    "replace": 12,
    "change_network": 12,
    "restore": 8,
    "add_node": 6,
    "ca_stage": 4,
    "endpoint": 4,
    "encryption": 3,
}
"""How many tasks change something in an operation, if more than two. A kill follows one of them."""


class Episode:
    """Each fault is a method, which returns the run whose advice the user follows, or None if all is well."""

    def __init__(self, cluster, step):
        self.cluster, self.step = cluster, step
        self.command = getattr(commands, step.operation)(cluster, step.pick)
        self.done, self.outcomes = False, []

    def play(self):
        if last := getattr(self, self.step.fault or "plain")():
            self._finish(last)
        assert self.command.achieved(), f"{self.step.operation} has succeeded, but the cluster does not show it"
        if self.step.fault == "undone":
            self.outcomes += Episode(self.cluster, Step("restore", pick=self.step.pick)).play()
        return self.outcomes

    def _finish(self, last):
        follow_advice(self.cluster, last, self._run)
        # The advice may have finished a rotation with another command. A further run would begin a new one.
        if self.step.operation in ("ca_stage", "encryption") and self.command.achieved():
            return
        for _stage in range(3):
            if self.done and self.command.achieved():
                return
            self.command.before_retry()
            if not (refusal := self._expect_success(self._run(self.command))):
                return
            before = self.cluster.id, self.cluster.has_two_cas
            follow_advice(self.cluster, refusal, self._run)
            after = self.cluster.id, self.cluster.has_two_cas
            assert after != before, f"its advice has not led to the next stage of the new CA: {refusal}"
        raise AssertionError(f"still refused after its advice: {refusal}")

    def _run(self, command, *, alone=True):
        return self._count(Attempt(self.cluster, command).complete(alone=alone))

    def _count(self, attempt):
        ran, own = attempt.command, self.command
        self.outcomes.append(" ".join([ran.book, attempt.outcome]))
        named = {name: str(value).lower() for name, value in ran.variables.items()}
        same = ran.book == own.book and all(named.get(name) == str(one).lower() for name, one in own.variables.items())
        if same and attempt.succeeded and "--check" not in ran.options and not self.done:
            self.done = True
            own.afterwards()
        return attempt

    def _approved(self):
        """The command, with the digest of its plan if the step has an approval."""
        if not self.step.approved:
            return self.command
        plan = self._run(self.command.having("--check"))
        if plan.status == "refused":
            return self.command
        assert (plan.status, plan.succeeded) == ("planned", True), str(plan)
        assert plan.result["digest"] in plan.run.output, f"the digest is not printed: {plan}"
        return self.command.having(cluster_approved_plan=plan.result["digest"])

    def _expect_success(self, attempt):
        """Without a fault, only the pause between two stages of a new CA is a reason to refuse. Return such a run."""
        if attempt.status == "refused" and self.command.refused is not False:
            return None
        if attempt.status == "refused" and self.cluster.has_two_cas and "[UnfinishedCA]" in attempt.outcome:
            return attempt
        assert not self.command.refused, f"expected a refusal: {attempt}"
        assert attempt.succeeded, str(attempt)
        return None

    def plain(self):
        attempt = self._run(self._approved())
        if self.step.operation in ("site", "recover"):
            assert not attempt.run.changes, f"earlier steps have left {attempt.run.changes} to do: {attempt}"
        return self._expect_success(attempt)

    undone = plain

    def blocked(self):
        with obstacles.in_the_way_of(self.cluster, self.step, self.command) as obstacle:
            self.outcomes.append(obstacle)
            plan = self._run(self.command.having("--check"))
            if plan.succeeded:
                attempt = self._run(self.command.having(cluster_approved_plan=plan.result["digest"]))
                assert attempt.succeeded, f"the plan has passed while {obstacle}, and its run has stopped: {attempt}"
                return None
            assert plan.status == "refused" and plan.result["errors"], f"no refusal while {obstacle}: {plan}"
        return self._expect_success(self._run(self._approved()))

    def killed(self):
        command = self._approved()
        other = self.step.other and getattr(commands, self.step.other)(self.cluster, 0)
        changes = 1 + self.step.pick % FEWEST_CHANGES.get(self.step.operation, 2)
        first = self._count(Attempt(self.cluster, command).kill_after(changes))
        if not first.killed:
            return self._expect_success(first) or first
        # A module of the killed run may still be at work.
        second = self._run(other or command, alone=False)
        if not other:
            return self._expect_success(second)
        if second.succeeded:
            other.afterwards()
        return second

    def together(self):
        other = getattr(commands, self.step.other)(self.cluster, 0)
        attempts = [Attempt(self.cluster, one) for one in (self._approved(), other)]
        counts, turns = [0, 0], []
        with ThreadPoolExecutor() as pool:
            running = [pool.submit(one.complete, alone=False) for one in attempts]
            while not all(one.done() for one in running):
                time.sleep(0.5)
                former, counts = counts, [one.changes_so_far() for one in attempts]
                turns += [at for at in (0, 1) if counts[at] > former[at]]
        for one in running:
            attempt = self._count(one.result())
            assert attempt.succeeded or attempt.status == "refused", f"disturbed by the other run: {attempt}"
        assert len([*itertools.groupby(turns)]) <= 2, f"both runs changed the cluster at once: {attempts[0]}"
        return next((one for one in attempts if not one.succeeded), None)

    def pending(self):
        cluster, settings = self.cluster, self.cluster.memory.settings
        balanced = cluster.memory.endpoint in ("balancer", "virtual_ip") and not cluster.has_kube_vip
        setting = commands.choose(["max_pods", "event_ttl", *["port"] * 2 * balanced], self.step.pick)
        settings[setting] += 1
        try:
            attempt = self._run(self._approved())
            if self.command.book != "site" and self.step.operation != "restore":
                assert not any(commands.applied(cluster, setting)), f"it has applied the new {setting}: {attempt}"
            assert attempt.succeeded or attempt.status == "refused", str(attempt)
            if not attempt.succeeded and attempt.advice:
                attempt = self._run(attempt.advice)
        finally:
            if not any(commands.applied(cluster, setting)):
                settings[setting] -= 1
        return None if self.done else attempt

    def dies(self):
        name, attempt = self._without_a_host()
        self.cluster.install(name)
        self.cluster.off.clear()
        return attempt

    def late(self):
        name, attempt = self._without_a_host()
        if not attempt.succeeded and attempt.advice:
            attempt = self._run(attempt.advice)
        lab("power-on", name)
        wait_for_calm(self.cluster, 60)
        self.cluster.off.clear()
        return attempt

    def _without_a_host(self):
        cluster = self.cluster
        joined = {one["metadata"]["name"] for one in cluster.api.get(signs.NODES)["items"]}
        planes = cluster.spare_planes if joined >= {*cluster.planes} else []
        leaving = self.command.variables.get("remove_node_name") or self.command.variables.get("replace_hosts")
        name = commands.choose([one for one in (*planes, cluster.workers[0]) if one != leaving], self.step.pick)
        cluster.off.add(name)
        interruptions.power_off(name)
        self.outcomes.append(f"{name} off")
        cluster.note(f"  {name} is off")
        eventually(lambda: not is_ready(cluster.api.get(f"{signs.NODES}/{name}")), f"{name} is not Ready")
        report = ask_health(cluster)
        assert not report.succeeded, f"the report passes without {name}: {report}"
        assert name in {one["host"] for one in complaints(report)}, f"the report does not name {name}: {report}"
        return name, self._run(self._approved())
