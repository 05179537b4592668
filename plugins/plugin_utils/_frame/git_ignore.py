# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the files with secrets that a run writes on the controller out of Git. Most inventories are in a repository."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Iterable
from pathlib import Path

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text


def add(folder: str | Path, patterns: Iterable[str], *, check_mode: bool = False) -> list[str]:
    """Add rules for these names to the .gitignore of their folder, unless Git ignores them. Return the new rules.

    A folder outside of a repository also gets them, because `git init` often comes after the first run.
    """
    rules = Path(folder, ".gitignore")
    present = read_text(str(rules)) or ""
    missing = [
        f"/{pattern}"
        for pattern in patterns
        if f"/{pattern}" not in present.splitlines() and not _git_confirms(folder, "check-ignore", "--", pattern)
    ]
    if missing and not check_mode:
        rules.parent.mkdir(parents=True, exist_ok=True)
        with rules.open("a", encoding="utf-8") as stream:
            stream.write("\n" if present and not present.endswith("\n") else "")
            stream.writelines(f"{rule}\n" for rule in missing)
    return missing


def literal(name: str) -> str:
    """Return the pattern that matches only this name."""
    return re.sub(r"([*?[\\ ])", r"\\\1", name)


def is_tracked(path: str) -> bool:
    """Return whether a repository has this file already. No rule keeps its next content out of a commit."""
    folder, name = os.path.split(os.path.abspath(path))
    return _git_confirms(folder, "ls-files", "--error-unmatch", "--", f":(literal){name}")


def _git_confirms(folder: str | Path, *argv: str) -> bool:
    try:
        return subprocess.run(["git", *argv], cwd=folder, capture_output=True, check=False).returncode == 0
    except OSError:  # no Git, or no such folder
        return False
