# SPDX-License-Identifier: GPL-3.0-or-later
"""Applications on three control planes, two workers and two load balancers."""

import contextlib

import pytest


@pytest.fixture
def undo():
    with contextlib.ExitStack() as stack:
        yield stack.callback
