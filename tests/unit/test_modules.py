# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of modules: valid examples, and the real options.

ansible-test compares the documented options with the code of modules. These tests also do it
for the modules that run on the controller, whose code is in action plugins.
"""

from __future__ import annotations

import ast
import functools
import importlib
import re
from collections.abc import Mapping
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.plugins.action import ActionBase

ROOT = Path(__file__).resolve().parents[2]
PLUGINS = ROOT / "plugins"


def plugins(kind):
    """The files by name, such as ``node_drain`` and ``internal.operation``."""
    folder = PLUGINS / kind
    return {".".join(path.relative_to(folder).with_suffix("").parts): path for path in folder.rglob("*.py")}


MODULE_FILES = plugins("modules")
MODULES = sorted(MODULE_FILES)
# Modules that run completely on the controller. Other actions pass their options to the module, which checks them.
WITHOUT_CODE = {name for name, path in MODULE_FILES.items() if "AnsibleModule" not in path.read_text()}
# The file of an internal action exists only because ansible-test demands it.
DOCUMENTED = [name for name in MODULES if not (name.startswith("internal.") and name in WITHOUT_CODE)]
ACTIONS = sorted(WITHOUT_CODE.intersection(DOCUMENTED))
# Templates in examples have no value here, so they get one by their type.
SAMPLES = {"bool": True, "dict": {}, "float": 1.0, "int": 1, "list": [], "path": "/", "raw": "", "str": "text"}
# The attributes of an option that the documentation and the argument spec have in common.
ASPECTS = ("type", "elements", "required", "choices", "default")


def texts(path: Path) -> dict[str, str]:
    """The text constants of a plugin, by name. For documentation fragments, also those of the class."""
    tree = ast.parse(path.read_text())
    statements = [*tree.body, *(inner for node in tree.body if isinstance(node, ast.ClassDef) for inner in node.body)]
    return {
        target.id: node.value.value
        for node in statements
        if isinstance(node, ast.Assign) and isinstance(node.value, ast.Constant) and isinstance(node.value.value, str)
        for target in node.targets
        if isinstance(target, ast.Name)
    }


@functools.cache
def options(module: str) -> dict[str, Any]:
    """The documented options, with those from documentation fragments."""
    documentation = yaml.safe_load(texts(MODULE_FILES[module])["DOCUMENTATION"])
    found = dict(documentation.get("options", {}))
    for name in documentation.get("extends_documentation_fragment", []):
        fragment, _dot, part = name.removeprefix("kubeadm.ha.").partition(".")
        shared = texts(PLUGINS / "doc_fragments" / f"{fragment}.py")[(part or "documentation").upper()]
        found.update(yaml.safe_load(shared).get("options", {}))
    return found


def spec(documented: Mapping[str, Any]) -> dict[str, Any]:
    """Convert documented options to an argument spec."""
    made = {}
    for name, option in documented.items():
        made[name] = {aspect: option[aspect] for aspect in ASPECTS if aspect in option}
        if "choices" in option:  # each can have a description
            made[name]["choices"] = [*option["choices"]]
        if "suboptions" in option:
            made[name]["options"] = spec(option["suboptions"])
    return made


def examples(module: str) -> list[dict[str, Any]]:
    return yaml.safe_load(texts(MODULE_FILES[module])["EXAMPLES"])


def resolved(value: Any, option: Mapping[str, Any]) -> Any:
    """Replace the templates in an example's value."""
    if isinstance(value, str) and "{{" in value:
        return SAMPLES[option.get("type", "str")]
    inner = option.get("suboptions", {})
    if isinstance(value, list):
        return [resolved(item, {"type": option.get("elements", "raw"), "suboptions": inner}) for item in value]
    if isinstance(value, dict) and inner:
        return {name: resolved(item, inner.get(name, {})) for name, item in value.items()}
    return value


@pytest.mark.parametrize("module", DOCUMENTED)
def test_examples_are_tasks_that_call_the_module(module: str) -> None:
    assert examples(module)
    for task in examples(module):
        assert task["name"]
        assert f"kubeadm.ha.{module}" in task


@pytest.mark.parametrize("module", DOCUMENTED)
def test_module_accepts_its_examples(module: str) -> None:
    for task in examples(module):
        given = resolved(task[f"kubeadm.ha.{module}"] or {}, {"suboptions": options(module)})
        result = ArgumentSpecValidator(spec(options(module))).validate(given)
        assert result.error_messages == []


@pytest.mark.parametrize("action", ACTIONS)
def test_action_accepts_the_documented_options(action: str, monkeypatch: pytest.MonkeyPatch) -> None:
    class Recorded(Exception):
        pass

    def record(_self: ActionBase, argument_spec: dict[str, Any], **_more: Any) -> None:
        raise Recorded(argument_spec)

    monkeypatch.setattr(ActionBase, "validate_argument_spec", record)
    monkeypatch.setattr(ActionBase, "run", lambda *_arguments, **_more: {})
    plugin = importlib.import_module(f"ansible_collections.kubeadm.ha.plugins.action.{action}")
    runner = plugin.ActionModule(
        task=SimpleNamespace(args={}, check_mode=False, async_val=0, action=action),
        connection=None,
        play_context=None,
        loader=None,
        templar=None,
        shared_loader_obj=None,
    )
    with pytest.raises(Recorded) as recorded:
        runner.run(None, {})
    (taken,) = recorded.value.args
    known = {*ASPECTS, "options", "no_log"}
    assert all(set(option) <= known for option in taken.values())
    assert {name: {key: option[key] for key in option if key != "no_log"} for name, option in taken.items()} == spec(
        options(action)
    )


def test_action_group_has_every_module() -> None:
    runtime = yaml.safe_load((ROOT / "meta/runtime.yml").read_text())
    assert sorted(name.removeprefix("kubeadm.ha.") for name in runtime["action_groups"]["all"]) == MODULES


def test_actions_call_only_modules_that_exist():
    sources = [path.read_text() for folder in ("action", "plugin_utils") for path in (PLUGINS / folder).rglob("*.py")]
    called = {name for source in sources for name in re.findall(r'self\.call\(\s*"([\w.]+)"', source)}
    assert called
    assert called - set(MODULES) == set()
