# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for a condition."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable
from typing import TypeVar

from . import repeated
from .https_json import RequestFailed

T = TypeVar("T")


def until(condition: Callable[[], bool], seconds: float, pause: float = 0.3) -> bool:
    """Wait for a condition, and return whether it became true in time.

    Args:
        condition: a failed request in it counts as False.
        seconds: how long to wait. The condition is checked at least once.
        pause: seconds between two checks.
    """
    with contextlib.suppress(RequestFailed):
        return bool(result(condition, seconds, pause, repeats=lambda _error: True))
    return False


def result(
    attempt: Callable[[], T],
    seconds: float,
    pause: float = 0.3,
    *,
    done: Callable[[T], object] = bool,
    repeats: Callable[[RequestFailed], bool] = lambda _error: False,
) -> T:
    """Repeat an attempt until ``done`` accepts its result or the time is over, and return the last result.

    Raises:
        RequestFailed: the error of the last attempt, or an earlier one that ``repeats`` does not accept.
    """
    deadline = time.monotonic() + seconds
    with repeated.request() as failures:
        while True:
            try:
                found = attempt()
                if done(found) or time.monotonic() >= deadline:
                    return found
            except RequestFailed as error:
                if not repeats(error) or time.monotonic() >= deadline:
                    raise
                failures.append(error)
            time.sleep(pause)
