# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The probes and reads of this process that have succeeded only after a failure.

A module is one process, so all its clients and threads share the record. Only the health report judges it.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Sequence

from .https_json import RequestFailed
from .problems import without_secrets

_LONGEST_ERROR = 300
_first_errors: dict[str, str] = {}


def note(target: str, errors: Sequence[str]) -> None:
    """Record that the target has answered after these errors, if there were any."""
    if errors:
        _first_errors.setdefault(target, errors[0])


def note_request(failures: Sequence[RequestFailed]) -> None:
    """Record that an HTTPS request has succeeded after these failures, which name the target."""
    if failures:
        note(failures[0].request or "a request", [failures[0].reason])


def forget(target: str) -> None:
    """Drop the record of a target that has failed in the end, because it gets a finding of its own."""
    _first_errors.pop(target, None)


def _is_about_existence(error: RequestFailed) -> bool:
    return error.status in (404, 409)


@contextlib.contextmanager
def request(is_answer: Callable[[RequestFailed], bool] = _is_about_existence) -> Iterator[list[RequestFailed]]:
    """Give the block a list for its failed attempts, and record the first one if the block succeeds.

    Args:
        is_answer: whether an error that ends the block is a valid answer, such as that an object does not exist.
    """
    failures: list[RequestFailed] = []
    try:
        yield failures
    except RequestFailed as error:
        if is_answer(error):
            note_request(failures)
        raise
    note_request(failures)


def noted() -> list[list[str]]:
    """Return each target with its first error, in the order of their success."""
    return [
        [without_secrets(target), " ".join(without_secrets(error).split())[:_LONGEST_ERROR]]
        for target, error in _first_errors.items()
    ]
