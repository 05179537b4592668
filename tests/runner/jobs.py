# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts the commands of steps and suites, and waits for their results."""

from __future__ import annotations

import contextlib
import os
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from .results import Result, read_report
from .selection import SUITES_WITHOUT_HOSTS, TESTS, suite_of


@dataclass(frozen=True)
class Job:
    """One command.

    Attributes:
        has_report: whether the command takes ``--junit-xml``. If not, it counts as one test.
        files: the test files that get a result of their own.
    """

    name: str
    command: Sequence[str]
    variables: Mapping[str, str] = field(default_factory=dict)
    has_report: bool = True
    files: Sequence[str] = ()


def make(target: str, **variables: str) -> Job:
    return Job(target, ["make", "--no-print-directory", target], variables, has_report=False)


def pytest_command(names: Sequence[str], marks: str) -> list[str]:
    paths = [str(TESTS / name) for name in names]
    return ["pytest", *paths, "-m", marks, "-rfEs", "--durations=15", "--durations-min=5"]


def job_for(name: str, marks: str = "") -> Job:
    if name in ("lint", "types"):
        return make(name)
    if name == "docs":
        return make(name, PIP_COMPILE="0")  # it imports few of the tools that it installs
    if name == "sanity":
        return Job(name, ["python", "tests/sanity/run.py"])
    command = pytest_command([name], marks)
    if name == "unit":
        return Job(name, [*command, "--numprocesses=auto", "--maxprocesses=8", "--dist=worksteal"])
    if suite_of(name) in SUITES_WITHOUT_HOSTS:
        # Python would compile the same modules again for each task. Cluster tests decide this themselves.
        folders = [str(TESTS.resolve() / "lab/bytecode"), os.environ.get("PYTHONPATH")]
        return Job(name, command, {"PYTHONPATH": os.pathsep.join(filter(None, folders))})
    return Job(name, command)


def with_newest_ansible(job: Job) -> Job:
    """Return the job in the environment that `make newest-ansible` installs."""
    path = os.pathsep.join([os.path.abspath(".venv/ansible-newest/bin"), os.environ["PATH"]])
    return replace(job, name=f"{job.name}-newest-ansible", variables={**job.variables, "PATH": path})


class _Started:
    """The process of a job. If ``buffered``, its output appears at its end, so that it mixes with no other."""

    def __init__(self, job: Job, folder: Path, buffered: bool) -> None:
        self._job = job
        self._report = folder / "report.xml"
        self._log = folder / "log"
        self._began = time.monotonic()
        print(f"== {job.name}", flush=True)
        command = [*job.command, f"--junit-xml={self._report}"] if job.has_report else job.command
        with self._log.open("w") as log:
            output = log if buffered else None
            self.process = subprocess.Popen(command, env={**os.environ, **job.variables}, stdout=output, stderr=output)

    def finish(self) -> list[Result]:
        job = self._job
        code = self.process.wait()
        if output := self._log.read_text(errors="replace"):
            print(f"== output of {job.name}\n{output}", flush=True)
        if job.has_report:
            results = read_report(self._report, job.name, job.files)
        else:
            results = [Result(job.name, passed=int(code == 0))]
        if code != 0 and not any(result.failed for result in results):
            print(f"{job.name} has ended with the exit code {code}.", flush=True)
            if job.files:
                results.append(Result(job.name))
            results[-1].failed = 1
        if not job.files:
            results[0].seconds = round(time.monotonic() - self._began)
        return results


@contextlib.contextmanager
def in_idle_time(job: Job) -> Iterator[Callable[[], list[Result]]]:
    """Start a job that gets a processor only while nothing else wants it. Yield a function that waits for it."""
    with tempfile.TemporaryDirectory() as folder:
        started = _Started(replace(job, command=["chrt", "--idle", "0", *job.command]), Path(folder), buffered=True)
        try:
            yield started.finish
        finally:
            started.process.terminate()


def run(jobs: Sequence[Job], at_once: int = 1) -> list[Result]:
    """Start the jobs in their order, and return when all have ended."""
    waiting = list(jobs)
    running: list[_Started] = []
    results = []
    with tempfile.TemporaryDirectory() as folder:
        try:
            while waiting or running:
                if waiting and len(running) < at_once:
                    running.append(_Started(waiting.pop(0), Path(tempfile.mkdtemp(dir=folder)), buffered=at_once > 1))
                time.sleep(0.05)
                for ended in [one for one in running if one.process.poll() is not None]:
                    running.remove(ended)
                    results += ended.finish()
        except KeyboardInterrupt:
            # Ctrl-C has also reached the jobs, which need time to clean up.
            for one in running:
                one.finish()
            raise
        finally:
            for one in running:
                one.process.terminate()
    return results
