# SPDX-License-Identifier: GPL-3.0-or-later
"""The plain commands of tests/shared/bare.py, for any release of the running lab."""

from __future__ import annotations

import importlib.util
from types import ModuleType
from unittest import mock

from release import Release


def commands_for(release: Release) -> ModuleType:
    """Return a new copy of the module ``bare``. Its import puts RELEASE and the lab's variables into its scripts."""
    spec = importlib.util.find_spec("bare")
    assert spec and spec.loader
    module = importlib.util.module_from_spec(spec)
    with mock.patch("release.RELEASE", release):
        spec.loader.exec_module(module)
    return module
