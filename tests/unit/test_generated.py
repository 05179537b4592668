# SPDX-License-Identifier: GPL-3.0-or-later
"""The generated files are up to date, and each name has one declaration."""

import ast
import runpy
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DECLARED = ROOT / "plugins/plugin_utils/_input/declared"


def test_no_generated_file_is_stale():
    stale = runpy.run_path(str(ROOT / "tests/generate.py"))["stale"]()
    assert list(stale) == [], "Change the declaration instead of the file, and run make generate."


def test_no_name_is_declared_twice():
    """The later declaration would silently replace the other."""
    trees = [ast.parse(path.read_text(encoding="utf-8")) for path in DECLARED.rglob("*.py")]
    names = Counter(
        key.value
        for tree in trees
        for mapping in ast.walk(tree)
        if isinstance(mapping, ast.Dict)
        for key, value in zip(mapping.keys, mapping.values)
        if isinstance(value, ast.Call) and getattr(value.func, "id", "") in ("Code", "Option", "Variable")
    )
    assert {"NumCPU", "cluster_name", "upgrade_batch"} <= names.keys()
    assert [name for name, count in names.items() if count > 1] == []
