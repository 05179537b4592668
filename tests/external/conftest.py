# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the measurements of the failovers."""

from __future__ import annotations

import pytest
from external import FIGURES


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    if FIGURES:
        terminalreporter.section("measurements")
        for line in FIGURES:
            terminalreporter.write_line(line)
