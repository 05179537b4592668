# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An entry of ``cluster_manifests``, and the check of its form. No message shows a value."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, invalid_variable

from .. import security
from ..charts import chart_checks
from ..charts.release import ABSENT, PRESENT

_FIELDS = {
    **{
        name: chart_checks.FIELDS[name]
        for name in ("name", "namespace", "checksum", "early", "once", "state", "timeout_seconds")
    },
    "source": (
        chart_checks.like(r"https?://[^\s@?#]+|(?!.*://)[^\x00-\x1f]+"),
        "a path, or a URL without login and query",
    ),
    "objects": (
        lambda value: isinstance(value, list) and chart_checks.is_json({"objects": value}),
        "a list of objects, in which dates with a time are in quotes",
    ),
}
_ADVICE_FOR_FOREIGN_FIELDS = {
    **dict.fromkeys(("src", "path", "file", "url"), "Did you mean source?"),
    **dict.fromkeys(("definition", "content", "contents"), "Did you mean objects?"),
}


@dataclass(frozen=True)
class Entry:
    """An entry of ``cluster_manifests``. docs/manifests.md explains the fields."""

    name: str
    source: str = ""
    checksum: str = ""
    objects: Sequence[Any] = field(default=(), repr=False)
    namespace: str = "default"
    early: bool = False
    once: bool = False
    state: str = PRESENT
    timeout_seconds: int = 120

    @classmethod
    def of(cls, fields: Mapping[str, Any]) -> Entry:
        return cls(**{name: value for name, value in fields.items() if value is not None})

    @property
    def is_url(self) -> bool:
        return "://" in self.source


def check(variable: str, entries: list[Any]) -> Iterator[Problem]:
    names = set()
    for index, fields in enumerate(entries):
        subject = f"{variable}[{index}]"
        if problems := list(_check_fields(subject, fields)):
            yield from problems
            continue
        entry = Entry.of(fields)
        if entry.name in names:
            yield invalid_variable(subject, f"a second entry {entry.name}", "each name once", "Rename it.")
        names.add(entry.name)
        if entry.state != ABSENT:
            yield from _check_source(subject, entry)


def _check_fields(subject: str, fields: Any) -> Iterator[Problem]:
    if not isinstance(fields, Mapping) or fields.get("name") is None:
        yield invalid_variable(
            subject, "no name", "a mapping with name, and source or objects", "See docs/manifests.md."
        )
        return
    yield from security.unknown_keys(subject, fields, _FIELDS, _ADVICE_FOR_FOREIGN_FIELDS)
    for name, (accepts, expected) in _FIELDS.items():
        if fields.get(name) is not None and not accepts(fields[name]):
            yield invalid_variable(f"{subject}.{name}", "another form", expected, "Correct it.")
    yield from chart_checks.check_once_is_not_empty(subject, fields)


def _check_source(subject: str, entry: Entry) -> Iterator[Problem]:
    if entry.source and entry.objects:
        yield invalid_variable(subject, "source and objects", "only one of them", "Write two entries.")
    elif not entry.source and not entry.objects:
        yield invalid_variable(subject, "neither source nor objects", "one of them", "Add it.")
    elif entry.is_url and not entry.checksum:
        action = "Download and read the file. Then add checksum, with sha256: and the output of sha256sum."
        yield invalid_variable(
            subject, "a URL without a checksum", "a checksum, so that each run applies the same", action
        )
    elif entry.checksum and not entry.is_url:
        yield invalid_variable(
            subject, "a checksum without a URL", "none", "Remove checksum, or set source to the URL."
        )
