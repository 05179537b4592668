# SPDX-License-Identifier: GPL-3.0-or-later
"""A plugin of pytest that gives each test file the lab that its marker ``state`` names.

Functions import the helpers of the lab themselves, because these need root and download Kubernetes.
"""

from __future__ import annotations

import os
import sys
from collections import defaultdict
from dataclasses import KW_ONLY, dataclass, field
from pathlib import Path

import exercised
import pytest

EMPTY = "empty"
NAMES = (EMPTY, "stacked", "hardened", "external_etcd")
"""With the keys of ``states.STATES``, which a collection of tests cannot import."""
BYTECODE = Path(__file__).parents[1] / "lab" / "bytecode"
MOST_KEPT_FAILURES = 3
"""The limit for each file, because a health report takes half a minute."""


@dataclass(frozen=True)
class Needs:
    """The arguments of the marker ``state``.

    Attributes:
        state: ``empty``, a name in ``states.STATES``, or a ``states.State``.
        read_only: the file changes nothing, so it can share its cluster with the next such file.
        older: the lab starts with its oldest version of Kubernetes.
        bytecode: Python keeps the bytecode of modules, which it does not do for users.
    """

    state: object
    _keywords: KW_ONLY
    read_only: bool = False
    older: bool = False
    bytecode: bool = True


@dataclass
class Progress:
    """What has happened in this run of pytest."""

    shared_lab: Needs | None = None
    incomplete_files: set[Path] = field(default_factory=set)
    failures: dict[Path, set[BaseException]] = field(default_factory=lambda: defaultdict(set))


PROGRESS = Progress()


def pytest_addoption(parser):
    parser.addoption("--keep-lab", action="store_true", help="use the running lab as it is, and leave it running")


def pytest_configure(config):
    config.addinivalue_line("markers", "state(state, read_only, older, bytecode): the lab that the file starts from")


def pytest_collectstart(collector):
    """Allow equal file names in different suites. Python would take the second file for the first one."""
    if isinstance(collector, pytest.Module):
        loaded = sys.modules.get(collector.path.stem)
        if loaded and Path(loaded.__file__) != collector.path:
            del sys.modules[collector.path.stem]


def pytest_collection_modifyitems(items):
    """Refuse a wrong marker before the first file replaces a running lab."""
    for item in items:
        if fault := _fault_of_marker(item):
            raise pytest.UsageError(f"{item.nodeid}: marker state: {fault}")


def _fault_of_marker(item):
    markers = list(item.iter_markers_with_node("state"))
    if not markers:
        return ""
    node, marker = markers[0]
    if len(markers) > 1 or not isinstance(node, pytest.Module):
        return "expected it once for the whole file, in pytestmark"
    try:
        needs = Needs(*marker.args, **marker.kwargs)
    except TypeError as error:
        return str(error)
    if needs.state not in NAMES and not hasattr(needs.state, "build"):
        return f"found {needs.state!r}, expected a states.State or one of {', '.join(NAMES)}"
    if not needs.bytecode and needs.state != EMPTY:
        return f"bytecode=False needs the state {EMPTY}, because the hosts of saved states keep bytecode"
    return ""


def pytest_deselected(items):
    PROGRESS.incomplete_files.update(item.path for item in items)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    if not report.passed:
        PROGRESS.incomplete_files.add(item.path)
    if report.failed and call.excinfo and item.get_closest_marker("state"):
        PROGRESS.shared_lab = None
        # A fixture that has failed raises the same error for each of its tests.
        failures = PROGRESS.failures[item.path]
        if call.excinfo.value not in failures and len(failures) < MOST_KEPT_FAILURES:
            import evidence

            failures.add(call.excinfo.value)
            folder = evidence.keep(item.nodeid, report.longreprtext)
            report.sections.append(("journals, events and health report", str(folder)))
    return report


@pytest.fixture(scope="session")
def keeps_lab(request):
    """Whether the tests use the running lab in its present state and leave it running."""
    return bool(request.config.getoption("--keep-lab"))


@pytest.fixture(scope="session")
def lab_is_removed_at_the_end(keeps_lab):
    from kubelab.lab import Lab
    from support import lab

    Lab().refuse_another()
    yield
    if not keeps_lab:
        lab("down")


@pytest.fixture(scope="module", autouse=True)
def lab_of_the_file(request, keeps_lab, tmp_path_factory):
    """Prepare the lab before the first test of a file, and search for secrets after its last one."""
    marker = request.node.get_closest_marker("state")
    if not marker:
        yield
        return
    from secrecy import expect_no_leak
    from support import CANARY, INVENTORIES

    needs = Needs(*marker.args, **marker.kwargs)
    request.getfixturevalue("lab_is_removed_at_the_end")
    with pytest.MonkeyPatch.context() as environment:
        _set_environment(environment, needs)
        INVENTORIES.clear()
        if not keeps_lab:
            _prepare(needs, request.config)
        INVENTORIES.clear()  # those of a state's build can be temporary
        CANARY.reset()
        exercised.RAN.clear()
        yield
    expect_no_leak(tmp_path_factory.getbasetemp())
    selects_tests = any("::" in argument for argument in request.config.args)
    if not keeps_lab and not selects_tests and request.path not in PROGRESS.incomplete_files:
        exercised.expect_all_of(request.node.nodeid)


@pytest.fixture(scope="module")
def boot(request, lab_of_the_file):
    """A function that boots the named lab hosts, or all default hosts."""
    from support import lab

    assert request.node.get_closest_marker("state"), 'Add pytestmark = pytest.mark.state("empty") to this file.'
    return lambda *names: lab("up", *names)


def _set_environment(environment, needs):
    from release import oldest_first

    if needs.older:
        environment.setenv("KUBERNETES_VERSION", oldest_first())
    if needs.bytecode:
        environment.setenv("LAB_BYTECODE", "1")
        environment.setenv("PYTHONPATH", str(BYTECODE), prepend=os.pathsep)
    else:
        environment.delenv("LAB_BYTECODE", raising=False)
        environment.delenv("PYTHONPATH", raising=False)


def _prepare(needs, config):
    import states
    from support import lab

    def say(text):
        with config.pluginmanager.getplugin("capturemanager").global_and_fixture_disabled():
            print(f"\n{text}", flush=True)

    if needs == PROGRESS.shared_lab:
        return
    PROGRESS.shared_lab = None
    if needs.state == EMPTY:
        lab("down")
    elif isinstance(needs.state, states.State):
        states.load(needs.state, say)
    else:
        states.load(states.STATES[needs.state], say)
    if needs.read_only:
        PROGRESS.shared_lab = needs
