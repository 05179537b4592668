# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Limits for the size and the nesting of users' data. docs/reference/inventory.md states them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

MIB = 1 << 20
LONGEST_LINE = 4096
"""The most characters of a variable that is one text, such as a path or a URL."""


class TooLarge(ValueError):
    """Data is beyond a limit."""

    def __init__(self, found: str, expected: str) -> None:
        super().__init__(found)
        self.found, self.expected = found, expected

    def problem(self, host: str, subject: str) -> Problem:
        action = "Check that this is the right content, and reduce it. An alias of YAML counts as all that it repeats."
        return Problem(host, subject, self.found, self.expected, action, "InputLimit")


@dataclass(frozen=True)
class Limits:
    """The most that data can have after its aliases are replaced.

    Attributes:
        size: bytes of a file, and characters of all texts.
        values: texts, numbers, lists and mappings. The names in a mapping count too.
        depth: lists and mappings in each other.
    """

    size: int
    values: int
    depth: int

    def check(self, size: int, values: int = 0, depth: int = 0) -> None:
        """Raise ``TooLarge`` for numbers beyond these limits."""
        if size > self.size:
            raise TooLarge("too much text", f"at most {self.size // MIB} MiB")
        if values > self.values:
            raise TooLarge("too many values", f"at most {self.values:,}")
        if depth > self.depth:
            raise self.too_deep()

    def too_deep(self) -> TooLarge:
        return TooLarge("too many levels of nesting", f"at most {self.depth} levels")

    def measure(self, data: Any) -> tuple[int, int]:
        """Return the size and the number of values. Raise ``TooLarge`` beyond these limits, also for a cycle."""
        size, values, pending = 0, 1, [(data, 0)]
        while pending:
            value, depth = pending.pop()
            if isinstance(value, (str, bytes)):
                size += len(value)
            elif isinstance(value, (Mapping, list, tuple)):
                children = [*value, *value.values()] if isinstance(value, Mapping) else value
                values, depth = values + len(children), depth + 1
                self.check(size, values, depth)
                pending += [(child, depth) for child in children]
        self.check(size)
        return size, values


NAMES_IN_A_FOLDER = 10_000
"""The most files and folders below the folder of one manifest."""
MANIFEST = Limits(size=16 * MIB, values=500_000, depth=100)
CHART = Limits(size=64 * MIB, values=4_000_000, depth=100)  # definitions of custom resources are large
VARIABLE = Limits(size=8 * MIB, values=50_000, depth=50)
