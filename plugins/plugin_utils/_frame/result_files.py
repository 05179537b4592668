# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of ``cluster_result_file``: the result as JSON, and beside it as Markdown."""

from __future__ import annotations

import json
import os
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, invalid_variable

from . import result_markdown

VARIABLE = "cluster_result_file"


def write(path: str, result: Mapping[str, Any], plan_text: str) -> None:
    """Replace both files. The user has named only the first one, so a page of another origin stays."""
    write_atomic(path, f"{json.dumps(result, indent=2)}\n".encode(), 0o644)
    page = _page_beside(path)
    if not _is_foreign(page):
        write_atomic(str(page), result_markdown.page(result, plan_text).encode(), 0o644)


def inside_inventory(path: str, inventory_sources: Collection[str]) -> list[Problem]:
    """Find a path that would replace the inventory, or that the next run would read as a part of it."""
    real_path = Path(os.path.realpath(path))
    if not any(real_path.is_relative_to(os.path.realpath(source)) for source in inventory_sources):
        return []
    action = "Choose a path outside the files and folders that -i names."
    return [invalid_variable(VARIABLE, f"{path}, in the inventory", "a file that Ansible does not read", action)]


def foreign_page(path: str) -> list[Problem]:
    """Find a file of the user in the place of the Markdown page."""
    page = _page_beside(path)
    if not _is_foreign(page):
        return []
    action = "Choose another name, or delete that file."
    return [invalid_variable(VARIABLE, f"{page}, which no run has written", "room for the plan as Markdown", action)]


def not_writable(path: str, error: OSError) -> Problem:
    return invalid_variable(VARIABLE, f"{path} ({error.strerror})", "a file to write to", "Choose another path.")


def _page_beside(path: str) -> Path:
    return Path(f"{path.removesuffix('.json')}.md")


def _is_foreign(page: Path) -> bool:
    try:
        content = page.read_bytes()
    except FileNotFoundError:
        return False
    except OSError:
        return True
    return bool(content) and not content.startswith(result_markdown.MARK.encode())
