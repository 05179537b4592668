# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs playbooks, reads their results, and checks that they have changed only what their steps name."""

import json
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace

import signs
from interruptions import LONGEST_RUN_SECONDS, Controller
from support import Run, playbook

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

WATCHED = {
    "/etc/kubernetes": "**/*",
    "/etc/haproxy": "*",
    "/etc/keepalived": "*",
    "/etc/containerd": "**/*",
    "/etc/systemd/system": "**/*",
    "/usr/local/bin": "*",
    "/var/lib/kubelet/.": "*.yaml",
}


@dataclass(frozen=True)
class Command:
    """A call of a playbook.

    Attributes:
        achieved: whether the cluster shows what the command is for.
        afterwards: what the user does when it has succeeded.
        before_retry: what the user does before the same command runs again.
        refused: whether this cluster has to refuse it. None if it may also do nothing.
    """

    book: str
    variables: dict = field(default_factory=dict)
    options: tuple = ()
    achieved: Callable = lambda: True
    afterwards: Callable = lambda: None
    before_retry: Callable = lambda: None
    refused: bool | None = False

    def having(self, *options, **variables):
        return replace(self, options=(*self.options, *options), variables=self.variables | variables)


class Attempt:
    """One run of a command. It has its own copy of the inventory, beside its log."""

    def __init__(self, cluster, command):
        self.cluster, self.command, self.run = cluster, command, None
        runs = cluster.folder / "runs"
        folder = runs / f"{len([*runs.glob('*')]) + 1:03}-{command.book}"
        self.log, self._record = folder / "log", folder / "record.jsonl"
        self._inventory = cluster.inventory(folder / "inventory")
        self._book = f"playbooks/{command.book}.yml"
        self._argv = ["-e", json.dumps(command.variables), *command.options]
        self._env = {"ANSIBLE_CALLBACKS_ENABLED": "record", "KUBEADM_HA_RECORD": str(self._record)}
        self._record.touch(0o600)
        self._began, self._read, self._tasks = time.monotonic(), 0, []
        cluster.save()

    def complete(self, *, alone=True):
        """Without ``alone``, something else may change the cluster, so only the run's own report counts."""
        before = _fingerprint(self.cluster) if alone else {}
        done = playbook(
            *self._argv,
            inventory=self._inventory,
            book=self._book,
            env=self._env,
            log=self.log,
            searched=False,
            seconds=LONGEST_RUN_SECONDS,
        )
        self._end(done.code)
        assert self.result, f"no operation_result: {self}"
        after = _fingerprint(self.cluster) if alone else {}
        differ = {(part, key) for part in before.keys() & after.keys() for key, _value in before[part] ^ after[part]}
        has_no_steps = self.result["digest"] and not self.result["steps"]
        only_plans = self.status in ("refused", "planned") or "--check" in self._argv
        if only_plans or has_no_steps or self.command.refused is None:
            reported = set() if "--check" in self._argv else self.run.changes
            assert not differ | reported, f"expected no change, found {sorted(differ | reported)}: {self}"
        else:
            subjects = {step["subject"] for step in self.result["steps"]}
            unnamed = sorted((part, key) for part, key in differ if part in self.cluster.hosts and part not in subjects)
            assert not unnamed, f"no step names the hosts of these changes: {unnamed}: {self}"
        return self

    def kill_after(self, changes):
        """Kill the run with all its processes, as soon as this number of tasks have changed something."""
        # Other runs must not share the SSH connections that die with this one.
        group = f"soak{self.cluster.memory.lane}"
        env = self._env | {"ANSIBLE_SSH_CONTROL_PATH_DIR": f"~/.ansible/{group}"}
        controller = Controller(self._book, self._inventory, self._argv, group=group, log=self.log, env=env)
        try:
            if controller.wait(lambda: self.changes_so_far() >= changes, LONGEST_RUN_SECONDS, pause=0.1):
                controller.kill()
            self._end(controller.end())
        finally:
            controller.kill()
        return self

    def changes_so_far(self):
        with self._record.open("rb") as stream:
            stream.seek(self._read)
            lines = [line for line in stream if line.endswith(b"\n")]
        self._read += sum(map(len, lines))
        self._tasks += map(json.loads, lines)
        return sum(task["changed"] for task in self._tasks)

    def _end(self, code):
        lines = self._record.read_text().split("\n")[:-1]
        self.run = Run(code, self.log.read_text(), [*map(json.loads, lines)])
        seconds = time.monotonic() - self._began
        self.cluster.note(f"  {self.log.parent.name} {' '.join(self._argv)}: {self.outcome}, {seconds:.0f} s")

    def statistic(self, name):
        found = (task["result"].get("ansible_stats", {}).get("data", {}) for task in reversed(self.run.tasks))
        return next((data[name] for data in found if name in data), {})

    @property
    def result(self):
        """Ansible shows statistics at the end, so a killed run has none."""
        return {} if self.killed else self.run.result

    @property
    def killed(self):
        return self.run.code < 0

    @property
    def succeeded(self):
        return self.run.code == 0

    @property
    def status(self):
        return "killed" if self.killed else self.result.get("status", "no result")

    @property
    def outcome(self):
        return " ".join([self.status, *sorted({f"[{one['code']}]" for one in self.result.get("errors", ())})])

    @property
    def advice(self):
        """The next command, or None."""
        if not (advised := self.result.get("next")):
            return None
        if advised["repeat"]:
            return replace(self.command.having(**advised["variables"]), book=advised["playbook"])
        return Command(advised["playbook"], advised["variables"])

    def __str__(self):
        return (
            f"{self.command.book}.yml: {self.outcome}, exit code {self.run.code}, {self.log}\n{self.run.output[-2500:]}"
        )


def must(cluster, command):
    """Run a command that has to succeed."""
    attempt = Attempt(cluster, command).complete()
    assert attempt.succeeded, str(attempt)
    return attempt


def _fingerprint(cluster):
    """Sets of names and versions: of the files of each host, and of objects if the API answers."""
    found = {
        name: {
            (f"{folder}/{path.relative_to(root)}", path.stat().st_mtime_ns)
            for folder, pattern in WATCHED.items()
            for root in [signs.path_on_disk(name, folder)]
            for path in root.glob(pattern)
            if path.is_file() and not path.is_symlink()
        }
        for name in cluster.hosts
    }
    try:
        nodes, maps = (cluster.api.get(path)["items"] for path in (signs.NODES, signs.CONFIG_MAPS))
    except (RequestFailed, FileNotFoundError):
        return found
    return found | {
        "nodes": {(one["metadata"]["name"], one["spec"].get("unschedulable")) for one in nodes},
        "ConfigMaps": {(one["metadata"]["name"], str(one.get("data"))) for one in maps},
    }
