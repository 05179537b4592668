# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""PyYAML on a host: the distribution's package, or else a copy of the controller's.

A repair cannot count on a package server, and check mode installs nothing. So a module that finds no PyYAML fails
before it changes anything. Its action plugin then sends the controller's files, and runs the module again.
"""

from __future__ import annotations

import importlib
import importlib.util
import inspect
import os
import pkgutil
import shutil
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path
from types import ModuleType

CODE = "[MissingPyYAML]"
MISSING = f"PyYAML: found none for {sys.executable}, expected it {CODE}. Install python3-yaml, or python3-pyyaml."


def folder() -> str:
    """Return the place of the copy. That of root is in memory, so it also works with a full disk."""
    return "/run/kubeadm-ha-python" if os.geteuid() == 0 else os.path.expanduser("~/.ansible/kubeadm-ha-python")


def is_available() -> bool:
    """Return whether ``import yaml`` finds a library. If only the copy exists, add it to the search path."""
    if importlib.util.find_spec("yaml"):
        return True
    if not os.path.isdir(f"{folder()}/yaml"):
        return False
    sys.path.append(folder())
    return True


def imported() -> ModuleType:
    """Return PyYAML.

    Raises:
        ImportError: this host has none.
    """
    if not is_available():
        raise ImportError(MISSING)
    return importlib.import_module("yaml")


def sources() -> dict[str, str]:
    """Return the Python files of PyYAML by name. It works without its part in C."""
    library = imported()
    parts = {part.name for part in pkgutil.iter_modules(library.__path__)} - {"cyaml", "_yaml"}
    files = {f"{part}.py": inspect.getsource(importlib.import_module(f"yaml.{part}")) for part in sorted(parts)}
    return {"__init__.py": inspect.getsource(library), **files}


def store(files: Mapping[str, str]) -> None:
    """Create the copy from the controller's ``sources``. Other tasks on this host see all files or none."""
    os.makedirs(folder(), mode=0o700, exist_ok=True)
    new = tempfile.mkdtemp(dir=folder())
    try:
        for name, source in files.items():
            Path(new, os.path.basename(name)).write_text(source, encoding="utf-8")
        os.rename(new, f"{folder()}/yaml")
    except OSError:
        shutil.rmtree(new)
        if not is_available():  # else another task was faster
            raise
