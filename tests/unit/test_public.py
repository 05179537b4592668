# SPDX-License-Identifier: GPL-3.0-or-later
"""Each role has an example that a test runs, and the public documentation names nothing internal.

test_exercised.py demands a test that runs each module, and test_modules.py checks the examples of the modules.
"""

import re

import examples
import pytest
import yaml
from examples import ROOT

ROLES = sorted(path.parents[1].name for path in ROOT.glob("roles/*/meta/main.yml"))
# Only its playbook runs it, because its example downloads from the internet.
WITHOUT_EXAMPLE_THAT_RUNS = {"bundle"}
MARK = "Internal. It can change in any release."
PLUGINS = [path for kind in ("modules", "lookup", "filter") for path in ROOT.glob(f"plugins/{kind}/**/*.py")]


def roles_in(value):
    """The roles of the collection that these plays or tasks call."""
    if isinstance(value, list):
        return {role for entry in value for role in roles_in(entry)}
    if not isinstance(value, dict):
        return set()
    calls = [
        *value.get("roles", ()),
        *(value[key] for key in value if str(key).endswith(("import_role", "include_role"))),
    ]
    names = {call if isinstance(call, str) else call.get("role", call.get("name")) for call in calls}
    return {name.removeprefix("kubeadm.ha.") for name in names} | roles_in([*value.values()])


def test_each_role_has_an_example_that_a_test_runs():
    playbooks = [*ROOT.glob("molecule/*/converge.yml"), ROOT / "tests/endpoint/role.yml"]
    texts = [*(path.read_text() for path in playbooks), *examples.blocks(examples.OWN_PLAYBOOK)]
    from_readme = re.findall(r'run_example\("(\w+)"', (ROOT / "tests/e2e/test_role_examples.py").read_text())
    run = roles_in([yaml.safe_load(text) for text in texts]) | set(from_readme)
    assert set(ROLES) - run == WITHOUT_EXAMPLE_THAT_RUNS


def test_reference_lists_each_role():
    assert sorted({*re.findall(r"\.\./roles/(\w+)/README", (ROOT / "docs/roles_and_modules.md").read_text())}) == ROLES


@pytest.mark.parametrize("path", [path for path in PLUGINS if "modules" in path.parts], ids=lambda path: path.stem)
def test_exactly_the_modules_in_the_folder_internal_have_the_mark(path):
    """The mark leaves a plugin out of the reference."""
    assert (MARK in path.read_text()) == (path.parent.name == "internal")


def test_public_documentation_names_no_internal_plugin():
    internal = [path for path in PLUGINS if MARK in path.read_text()]
    others = "|".join(path.stem for path in internal if path.parent.name != "internal")
    name = re.compile(rf"kubeadm\.ha\.internal\.\w+|modules/internal/|kubeadm\.ha\.({others})\b")
    pages = [ROOT / "README.md", *ROOT.glob("docs/**/*.md"), *ROOT.glob("roles/*/README.md")]
    pages += [*ROOT.glob("roles/*/meta/argument_specs.yml"), *(path for path in PLUGINS if path not in internal)]
    assert [str(page.relative_to(ROOT)) for page in pages if name.search(page.read_text())] == []
