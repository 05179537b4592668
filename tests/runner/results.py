# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads results from JUnit reports, stores those that have passed, and prints them."""

from __future__ import annotations

import json
import shutil
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from xml.etree import ElementTree

RECORDS = Path(".cache/passed")


@dataclass
class Result:
    name: str
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    seconds: float = 0


def read_report(report: Path, name: str, files: Sequence[str]) -> list[Result]:
    """Count the tests of each of these files, and all other tests under ``name``."""
    try:
        cases = ElementTree.parse(report).iter("testcase")
    except (OSError, ElementTree.ParseError) as error:
        print(f"{name} has left no readable report: {error}")
        return [Result(name, failed=1)]
    results = {one: Result(one) for one in files or [name]}
    for case in cases:
        if not case.get("name"):  # pytest was stopped during this test
            continue
        owner = next((file for file in files if _is_in(case, file)), name)
        result = results.setdefault(owner, Result(owner))
        result.seconds += float(case.get("time", 0))
        outcomes = {child.tag for child in case}
        if outcomes & {"failure", "error"}:
            result.failed += 1
        elif "skipped" in outcomes:
            result.skipped += 1
        else:
            result.passed += 1
    return list(results.values())


def _is_in(case: ElementTree.Element, file: str) -> bool:
    module = file.removesuffix(".py").replace("/", ".")
    place = case.get("classname") or case.get("name")  # a file that cannot be imported has only a name
    return f"{place}.".startswith(f"tests.{module}.")


def _record(name: str, digest: str) -> Path:
    return RECORDS / f"{name.replace('/', '.')}.{digest}"


def remember(result: Result, digest: str) -> None:
    RECORDS.mkdir(parents=True, exist_ok=True)
    _record(result.name, digest).write_text(json.dumps(asdict(result)) + "\n")


def recall(name: str, digest: str) -> Result | None:
    """Return the pass with this digest, unless its record is missing or damaged."""
    try:
        return Result(**json.loads(_record(name, digest).read_text()))
    except (FileNotFoundError, ValueError, TypeError):
        return None


def print_summary(results: Sequence[Result], not_passed: Sequence[str], seconds: int) -> None:
    width = max((len(result.name) for result in results), default=0)
    for result in results:
        counts = f"{result.passed:5} passed {result.failed:3} failed {result.skipped:3} skipped"
        print(f"{result.name:{width}} {counts} {result.seconds:5.0f} s")
    if not_passed:
        print("Not passed with the present files:", *not_passed)
    failed = sum(result.failed for result in results)
    disk = shutil.disk_usage(".")
    free_percent = 100 * disk.free // disk.total
    if failed and free_percent < 20:
        print(f"{free_percent} % of the disk are free. Below 15 %, the kubelets of the lab start no pods.")
    if skipped := sum(result.skipped for result in results):
        print(f"Skipped tests: {skipped}")
    print(f"It took {seconds // 60} min {seconds % 60} s.")
    print(f"{sum(result.passed for result in results)} passed, {failed} failed")
