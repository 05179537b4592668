# SPDX-License-Identifier: GPL-3.0-or-later
"""The documents are a manual of the present product. Commits hold the history."""

from __future__ import annotations

import re
import runpy
from pathlib import Path

import pytest
from runner.selection import CHECKS, CLUSTER_FILES_OF_CI, SUITES_WITHOUT_HOSTS, suite_of

ROOT = Path(__file__).resolve().parents[2]
README = ROOT / "README.md"
DOCUMENTS = sorted(
    [
        *(path for path in ROOT.glob("*.md") if path.name != "CHANGELOG.md"),  # it has the dates of releases
        *ROOT.glob("changelogs/fragments/*.y*ml"),
        *(
            path
            for folder in ("docs", "extensions", "inventories", "molecule", "roles", "tests")
            for path in (ROOT / folder).rglob("*.md")
        ),
    ]
)
MONTHS = "January|February|March|April|June|July|August|September|October|November|December"
SHORT_MONTHS = "Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sept?|Oct|Nov|Dec"  # only beside a number, because "May" is also a verb
DATE = re.compile(
    rf"\b(?:{MONTHS})\b|\b\d+\s+(?:{SHORT_MONTHS})\b|\b(?:{SHORT_MONTHS})\.?\s+\d+\b|\b20\d\d-\d\d-\d\d\b"
)
SECTION_TESTED = re.compile(r"^#{2,} +(?:What (?:is|was) )?tested *$", re.MULTILINE | re.IGNORECASE)

MANUAL = sorted((ROOT / "docs").rglob("*.md"))
GENERATED = re.compile(r"^<!-- BEGIN (.+?):.*?^<!-- END \1 -->$", re.MULTILINE | re.DOTALL)

by_document = pytest.mark.parametrize("path", DOCUMENTS, ids=lambda path: str(path.relative_to(ROOT)))
by_record_of_tests = pytest.mark.parametrize("page", ["docs/tested.md", "tests/COVERAGE.md"])


@pytest.mark.parametrize(
    ("text", "is_date"),
    [
        ("On 26 December 2026, it ran.", True),
        ("It passed in November.", True),
        ("It passed on 3\nMay.", True),
        ("It passed on Dec 26.", True),
        ("| make test | 2026-12-26 |", True),
        ("May the host reboot?", False),
        ("/var/lib/etcd-before-20260102T030405Z", False),
        ("Kubernetes 1.36.2 on Ubuntu 24.04", False),
    ],
)
def test_search_finds_dates_and_nothing_else(text: str, is_date: bool) -> None:
    assert bool(DATE.search(text)) == is_date


@by_document
def test_document_has_no_date_of_a_run(path: Path) -> None:
    assert DATE.findall(path.read_text(encoding="utf-8")) == []


@by_document
def test_document_has_no_section_tested(path: Path) -> None:
    """docs/tested.md and tests/COVERAGE.md are the only record of tests. Other pages link to them."""
    assert SECTION_TESTED.findall(path.read_text(encoding="utf-8")) == []


def test_readme_is_short_and_begins_with_the_commands() -> None:
    lines = README.read_text(encoding="utf-8").splitlines()
    assert len(lines) <= 130
    commands = [line[2:] for line in lines[:45] if line.startswith(("$ ", "# "))]
    expected = ("ansible-galaxy collection install", "make cluster", "make check", "make test")
    assert [start for start in expected if not any(command.startswith(start) for command in commands)] == []


def test_menu_of_the_site_has_each_page_once() -> None:
    menu = ROOT / "docs/docsite/index.md"
    listed = [ROOT / f"{name}.md" for name in re.findall(r"^docs/\S+$", menu.read_text(), re.MULTILINE)]
    assert sorted(listed) == sorted({*(ROOT / "docs").rglob("*.md")} - {menu})


def words_by_hand(text: str) -> int:
    """Count as ``wc -w`` does, with examples and tables, but without the parts that ``make generate`` writes."""
    return len(GENERATED.sub("", text).split())


def test_only_generated_parts_are_left_out_of_the_count() -> None:
    part = "<!-- BEGIN {0}: make generate writes this -->\n| a | b |\n<!-- END {0} -->\n"
    assert words_by_hand(f"one\n{part.format('first')}two three\n{part.format('second')}four") == 4


def test_manual_has_at_most_40000_words_written_by_hand() -> None:
    assert sum(words_by_hand(page.read_text(encoding="utf-8")) for page in MANUAL) <= 40_000


def test_contributing_has_at_most_1500_words() -> None:
    assert words_by_hand((ROOT / "CONTRIBUTING.md").read_text(encoding="utf-8")) <= 1_500


def test_exactly_the_generated_pages_say_so_in_their_first_three_lines() -> None:
    texts = {str(page.relative_to(ROOT)): page.read_text(encoding="utf-8") for page in MANUAL}
    files = runpy.run_path(str(ROOT / "tests/generate.py"))["files"]
    written = {path for path, _content in files() if path in texts}
    assert {path for path, text in texts.items() if GENERATED.search(text)} == written
    assert {path for path, text in texts.items() if "generated" in " ".join(text.splitlines()[:3])} == written


def test_no_task_has_a_second_page_in_the_reference() -> None:
    tasks, references = ({page.name for page in ROOT.glob(f"docs/{name}/*")} for name in ("operations", "reference"))
    assert tasks & references == set()


def possible_marks(place: str) -> set[str]:
    """Return the marks that the tests in a suite or a file can have."""
    path = ROOT / "tests" / place
    if not path.exists():
        return set()
    if place == "sanity":  # ansible-test has these tests
        return {"in CI"}
    marks = set()
    for file in path.glob("test_*.py") if path.is_dir() else [path]:
        name, text = str(file.relative_to(ROOT / "tests")), file.read_text()
        in_ci = name in CLUSTER_FILES_OF_CI or suite_of(name) in (*CHECKS, *SUITES_WITHOUT_HOSTS)
        if not in_ci or "mark.on_demand" in text:
            marks.add("on demand")
        if in_ci and not re.search(r"(?m)^pytestmark = .*(\n .*)*on_demand", text):
            marks.add("in CI")
    return marks


def marked_rows(page: str) -> list[tuple[str, str]]:
    """Return the cells "Mark" and "Where" of each row in the tables of a page."""
    lines = (ROOT / page).read_text(encoding="utf-8").splitlines()
    rows = [line.split("|")[1:-1] for line in lines if line.startswith("|")]
    cells = [(mark.strip(), where.strip()) for *_cases, mark, where in rows]
    return [pair for pair in cells if pair not in {("Mark", "Where"), ("---", "---")}]


@by_record_of_tests
def test_table_of_tests_has_the_marks_of_the_tests_that_it_names(page: str) -> None:
    rows = marked_rows(page)
    assert {mark for mark, _where in rows} == {"in CI", "on demand", "tried once", "untested"}
    named = [(mark, place) for mark, where in rows for place in re.findall(r"`([a-z][\w/.]+)`", where)]
    assert named
    assert [(mark, place) for mark, place in named if mark not in possible_marks(place)] == []


@by_record_of_tests
def test_only_cases_that_a_command_repeats_are_in_ci_or_on_demand(page: str) -> None:
    for mark, where in marked_rows(page):
        if mark in {"in CI", "on demand"}:
            assert "`" in where, f"A row with the mark {mark!r} names no test or command: {where!r}"
        else:
            assert where == "", f"A row with the mark {mark!r} names a test: {where!r}"
