# SPDX-License-Identifier: GPL-3.0-or-later
"""Each message has a code, and each code has a declaration that explains it."""

from __future__ import annotations

import ast
import functools
import re
from collections.abc import Iterator
from pathlib import Path

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.declared.messages.index import CODES

ROOT = Path(__file__).parents[2]
FIELDS = ("host", "subject", "found", "expected", "action", "code")


@functools.cache
def problems() -> list[tuple[str, dict[str, ast.expr]]]:
    """The place and the arguments of each ``Problem`` in the plugins."""
    places = []
    for path in sorted((ROOT / "plugins").rglob("*.py")):
        for node in ast.walk(ast.parse(path.read_text())):
            if isinstance(node, ast.Call) and getattr(node.func, "id", "") == "Problem":
                found = dict(zip(FIELDS, node.args)) | {entry.arg or "**": entry.value for entry in node.keywords}
                starred = any(isinstance(argument, ast.Starred) for argument in node.args)
                if not starred and "**" not in found:
                    places.append((f"{path.relative_to(ROOT)}:{node.lineno}", found))
    return places


def test_each_problem_has_a_code() -> None:
    assert [place for place, given in problems() if "code" not in given] == []


def texts() -> Iterator[tuple[str, str]]:
    """The place and the source of each error and warning that is not a ``Problem``, but has the same form."""
    for path in sorted((ROOT / "plugins").rglob("*.py")):
        for node in ast.walk(ast.parse(path.read_text())):
            is_warning = isinstance(node, ast.Call) and getattr(node.func, "attr", "") == "warn"
            if (is_warning or isinstance(node, ast.Raise)) and ": found " in (text := ast.unparse(node)):
                yield f"{path.relative_to(ROOT)}:{node.lineno}", text


def test_other_errors_and_warnings_have_a_code() -> None:
    # The callers of toml.py add the code. A wrong name for a filter is an error in a role.
    internal = ("plugins/module_utils/_runtime/toml.py", "plugins/filter/")
    lacking = [place for place, text in texts() if not re.search(r" \[([A-Z]\w+|{.+})]", text)]
    assert [place for place in lacking if not place.startswith(internal)] == []


def test_each_code_is_declared() -> None:
    codes = {given["code"].value for _place, given in problems() if isinstance(given.get("code"), ast.Constant)}
    codes |= {code for _place, text in texts() for code in re.findall(r" \[([A-Z]\w+)]\.", text)}
    assert codes - CODES.keys() == set()


def test_runbooks_name_the_code_of_each_message() -> None:
    headings = re.findall(r"^### (`.*)", (ROOT / "docs/runbooks.md").read_text(), re.MULTILINE)
    codes = {heading: set(re.findall(r"`\[([^]]+)]`", heading)) for heading in headings}
    assert [heading for heading, named in codes.items() if not named or named - CODES.keys()] == []
