# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the playbooks and plugins that a test file can run, by following names from the test to the product.

It reads the sources, and runs nothing. A name counts wherever it stands in a string, so it finds too much rather than
too little.
"""

from __future__ import annotations

import ast
import functools
import re
from collections import defaultdict
from collections.abc import Collection, Iterator
from pathlib import Path

COLLECTION = "ansible_collections.kubeadm.ha."
PLUGINS = ("plugins/modules/", "plugins/action/", "plugins/lookup/", "plugins/filter/")
HELPERS = ("tests/shared", "tests/bench", "tests/soak")
"""The folders from which tests import, beside their own."""
ALWAYS = ("playbooks/site.yml", "plugins/callback/", "plugins/action/internal/yaml_library.py", "roles/")
"""The saved states come from site.yml. Ansible calls these plugins by itself, and plays compute names of roles."""
LISTS = ("tests/shared/exercised.py",)
"""These name all playbooks and modules, and run none."""


def is_followed(path: str) -> bool:
    """Whether a file only counts for the tests that reach it."""
    if path.startswith("playbooks/"):
        return not path.startswith("playbooks/files/")
    return path.startswith("plugins/") and path.endswith(".py")


class Reach:
    """Who names whom, among the files of a clone."""

    def __init__(self, root: Path, paths: Collection[str]) -> None:
        self._root = root
        self._paths = {path for path in paths if (root / path).is_file()}
        self._by_name: dict[str, set[str]] = defaultdict(set)
        for path in self._paths:
            parts = Path(path).parts
            if path.startswith(PLUGINS):
                self._by_name[f"kubeadm.ha.{Path(path).stem}"].add(path)
            elif parts[0] == "playbooks":  # a public playbook, or a whole folder such as _upgrade
                self._by_name[parts[1]].add(path)
        self._named_by = functools.cache(self._read)

    def of(self, test_files: Collection[str]) -> set[str]:
        """Return the files that these files of a test lead to, directly or through others."""
        waiting = [*test_files, *(path for path in self._paths if path.startswith(ALWAYS))]
        reached: set[str] = set()
        while waiting:
            path = waiting.pop()
            if path in self._paths and path not in reached and path not in LISTS:
                reached.add(path)
                waiting += self._named_by(path)
        return reached

    def _read(self, path: str) -> set[str]:
        text = (self._root / path).read_text(errors="replace")
        if not path.endswith(".py"):
            return self._named_in(text, path)
        tree = ast.parse(text)
        return {*_imports(tree, path), *self._named_in("\n".join(_strings(tree)), path)}

    def _named_in(self, text: str, path: str) -> set[str]:
        names = re.findall(r"kubeadm\.ha\.\w+", text.replace("kubeadm.ha.internal.", "kubeadm.ha."))
        # Code also puts a name together from a string that is one word.
        words = re.findall(r"(?m)^\w+$", text) if path.endswith(".py") else []
        names += [f"kubeadm.ha.{word}" for word in words]
        if path.startswith("playbooks/"):
            names += re.findall(r"\b(_\w+)/", text)
        elif not path.startswith(("plugins/", "roles/")):  # these name playbooks only in their advice
            names += [f"{name.removeprefix('kubeadm.ha.')}.yml" for name in names] + re.findall(r"\w+\.yml", text)
        return {found for name in names for found in self._by_name.get(name, ())}


def _strings(tree: ast.Module) -> Iterator[str]:
    """Yield the strings of a file, without its docstrings and the documentation of a plugin."""
    prose = {node.value for node in ast.walk(tree) if isinstance(node, ast.Expr)}
    for node in tree.body:
        if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) in ("DOCUMENTATION", "EXAMPLES", "RETURN"):
            prose.add(node.value)
    for constant in ast.walk(tree):
        if isinstance(constant, ast.Constant) and isinstance(constant.value, str) and constant not in prose:
            yield constant.value


def _imports(tree: ast.Module, path: str) -> Iterator[str]:
    """Yield each file that an import can mean. Most of them do not exist."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            modules, level = [alias.name for alias in node.names], 0
        elif isinstance(node, ast.ImportFrom):
            base = node.module or ""
            modules, level = [base, *(f"{base}.{alias.name}".lstrip(".") for alias in node.names)], node.level
        else:
            continue
        folders = [Path(path).parents[level - 1]] if level else [Path(), Path(path).parent, *map(Path, HELPERS)]
        for module in modules:
            yield from (f"{folder / module.removeprefix(COLLECTION).replace('.', '/')}.py" for folder in folders)
