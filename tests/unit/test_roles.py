# SPDX-License-Identifier: GPL-3.0-or-later
"""Roles, playbooks and their documentation agree with each other."""

from __future__ import annotations

import functools
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import jinja2
import pytest
import yaml
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from jinja2 import nodes

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import variables as users_variables

ROOT = Path(__file__).resolve().parents[2]
ROLES = sorted(folder.name for folder in (ROOT / "roles").iterdir() if folder.is_dir())
PHASES = sorted(ROOT.glob("playbooks/_*/**/*.yml"))
PLAYBOOKS = [ROOT / "site.yml", *sorted((ROOT / "playbooks").glob("*.yml")), *PHASES]
VARIABLES = ROOT / "docs" / "variables.md"

# The folders with a role's work, without its metadata and README.
WORKING_FOLDERS = ("defaults", "vars", "tasks", "handlers", "templates")
TASK_LISTS = ("tasks", "pre_tasks", "post_tasks", "handlers", "block", "rescue", "always")
BARE_EXPRESSIONS = ("when", "changed_when", "failed_when", "until", "that")
ARBITRARY_COMMANDS = {
    f"{namespace}{module}"
    for namespace in ("", "ansible.builtin.", "ansible.legacy.")
    for module in ("command", "shell", "raw", "script", "expect")
}
MAGIC = {"inventory_hostname", "inventory_dir", "hostvars", "item", "omit", "lookup", "query", "role_path", "dict"}

by_role = pytest.mark.parametrize("role", ROLES)
by_playbook = pytest.mark.parametrize("playbook", PLAYBOOKS, ids=lambda path: str(path.relative_to(ROOT)))
by_operation = pytest.mark.parametrize(
    "playbook", PLAYBOOKS[: -len(PHASES)], ids=lambda path: str(path.relative_to(ROOT))
)


@functools.cache
def load(path: Path) -> Any:
    """Load a YAML file. Returns an empty mapping if the file is missing, empty or not YAML."""
    is_yaml = path.suffix in (".yml", ".yaml") and path.exists()
    return (yaml.safe_load(path.read_text(encoding="utf-8")) if is_yaml else None) or {}


def role_file(role: str, *parts: str) -> Path:
    return ROOT.joinpath("roles", role, *parts)


def entry_points(role: str) -> dict[str, dict[str, Any]]:
    """The role's argument specs, by task file."""
    return load(role_file(role, "meta", "argument_specs.yml")).get("argument_specs", {})


def required(role: str, entry_point: str = "main") -> set[str]:
    """The required options of an entry point."""
    found = entry_points(role).get(entry_point, {}).get("options", {})
    return {name for name, option in found.items() if option.get("required")}


def options(role: str) -> dict[str, dict[str, Any]]:
    """The options of the role's main entry point, by name. Other entry points have some of them."""
    return entry_points(role).get("main", {}).get("options", {})


def defaults(role: str) -> dict[str, Any]:
    return load(role_file(role, "defaults", "main.yml"))


def working_files(role: str) -> list[Path]:
    """The files that define the role's work, without programs that it copies to hosts."""
    return sorted(path for folder in WORKING_FOLDERS for path in role_file(role, folder).rglob("*") if path.is_file())


def is_template(text: str) -> bool:
    return "{{" in text or "{%" in text


def is_static(value: Any) -> bool:
    """Whether a default contains no template."""
    return not any(is_template(text) for text in texts(value))


def texts(value: Any) -> Iterator[str]:
    """All texts in a YAML value. Expressions without braces, such as conditions, get braces."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, list):
        for entry in value:
            yield from texts(entry)
    elif isinstance(value, dict):
        for key, entry in value.items():
            bare = key in BARE_EXPRESSIONS
            yield from (f"{{{{ {text} }}}}" if bare and not is_template(text) else text for text in texts(entry))


def names_in(text: str) -> set[str]:
    """The variables that a template reads.

    This includes variables of other hosts (``hostvars[…].name``, ``map('extract', hostvars, 'name')``).
    """
    tree = jinja2.Environment(autoescape=False).parse(text)
    found = list(tree.find_all(nodes.Name))
    own = {name.name for name in found if name.ctx != "load"}
    return (
        {name.name for name in found} - own
        | {
            node.attr
            for node in tree.find_all(nodes.Getattr)
            if isinstance(node.node, (nodes.Getitem, nodes.Getattr))
            and isinstance(node.node.node, nodes.Name)
            and node.node.node.name == "hostvars"
        }
        | {
            name.value
            for call in tree.find_all(nodes.Filter)
            if call.args[:2] == [nodes.Const("extract"), nodes.Name("hostvars", "load")]
            for name in call.args[2:]
        }
    )


def names_read(path: Path) -> set[str]:
    """The variables that a file reads."""
    if path.suffix == ".j2":
        return names_in(path.read_text(encoding="utf-8"))
    return {name for text in texts(load(path)) if is_template(text) for name in names_in(text)}


def tasks_in(value: Any) -> Iterator[dict[str, Any]]:
    """All tasks of a task list or of plays, also those in blocks."""
    for entry in value if isinstance(value, list) else ():
        yield entry
        for key in TASK_LISTS:
            yield from tasks_in(entry.get(key))


def names_set(task: dict[str, Any]) -> set[str]:
    """The variables that a task sets with vars, register and set_fact."""
    facts = task.get("ansible.builtin.set_fact", {})
    return {*task.get("vars", {}), *filter(None, [task.get("register")]), *facts} - {"cacheable"}


def other_entry_points_in(plays: Any) -> Iterator[tuple[str, str]]:
    """Calls of other entry points than ``main`` in plays: the role and the entry point."""
    for task in tasks_in(plays):
        for module in ("ansible.builtin.include_role", "ansible.builtin.import_role"):
            if "tasks_from" in task.get(module, {}):
                yield task[module]["name"].split(".")[-1], task[module]["tasks_from"].removesuffix(".yml")


def calls_in(plays: Any) -> Iterator[tuple[str, set[str], str]]:
    """All calls of roles in plays: the role, the names of its variables, and the entry point."""
    for task in tasks_in(plays):
        for entry in task.get("roles", []):
            call = {"role": entry} if isinstance(entry, str) else entry
            yield call["role"], {*call, *call.get("vars", {})} - {"role", "vars", "when", "tags"}, "main"
        for module in ("ansible.builtin.include_role", "ansible.builtin.import_role"):
            if module in task:
                yield task[module]["name"], set(task.get("vars", {})), task[module].get("tasks_from", "main")


def commands_in(path: Path) -> list[str]:
    """The tasks of a file that run a command directly, and not through a module of the collection."""
    found = []
    for task in tasks_in(load(path)):
        called = {*task}
        for key in ("action", "local_action"):
            value = task.get(key, "")
            called |= {value.get("module")} if isinstance(value, dict) else {*value.split()[:1]}
        if called & ARBITRARY_COMMANDS:
            found.append(f"{path.relative_to(ROOT)}: {task.get('name', task)}")
    return found


def cluster_variables() -> set[str]:
    """The ``cluster_*`` variables that roles and playbooks read, without the options of roles."""
    files = [*PLAYBOOKS, *(path for role in ROLES for path in working_files(role))]
    read = {name for path in files for name in names_read(path) if name.startswith("cluster_")}
    return read - users_variables.OPTIONS.keys()


def declared_variables() -> set[str]:
    """The ``cluster_*`` variables of users, and those that a run sets itself."""
    return {*users_variables.VARIABLES, *users_variables.REGISTERED}


def examples(path: Path) -> list[Any]:
    """The YAML examples in a Markdown file."""
    fences = re.findall(r"^```yaml\n(.*?)^```$", path.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL)
    return [yaml.safe_load(text) for text in fences]


def words(description: str | list[str]) -> str:
    return description if isinstance(description, str) else " ".join(description)


@by_role
@pytest.mark.parametrize("parts", [("README.md",), ("meta", "argument_specs.yml"), ("meta", "main.yml")], ids="/".join)
def test_role_has_its_documentation(role: str, parts: tuple[str, ...]) -> None:
    assert role_file(role, *parts).is_file()


@by_role
def test_metadata_for_galaxy_is_complete(role: str) -> None:
    meta = load(role_file(role, "meta", "main.yml"))
    galaxy = meta["galaxy_info"]
    assert galaxy["author"]
    assert galaxy["description"]
    assert galaxy["license"] == "GPL-3.0-or-later"
    assert f">={galaxy['min_ansible_version']}.0" == load(ROOT / "meta" / "runtime.yml")["requires_ansible"]
    assert galaxy["platforms"] == [{"name": "Debian", "versions": ["bookworm"]}]
    assert meta["dependencies"] == []


@by_role
def test_conditions_read_booleans_that_are_text(role: str) -> None:
    """INI inventories and ``-e`` pass text, and the text "false" is true. A module option converts it itself."""
    described = [pair for one in entry_points(role).values() for pair in one.get("options", {}).items()]
    booleans = {name for name, option in described if option["type"] == "bool"}
    wrong = [
        f"{path.name}: {name}"
        for path in working_files(role)
        if path.parent.name != "defaults"
        for name in booleans
        for line in path.read_text(encoding="utf-8").splitlines()
        if re.search(rf"\b{name}\b(?! \| bool)", line) and f'"{{{{ {name} }}}}"' not in line
    ]
    assert wrong == []


@by_role
def test_each_option_has_a_default_or_is_required(role: str) -> None:
    assert set(defaults(role)) ^ (set(options(role)) - required(role)) == set()


@by_role
def test_entry_points_and_options_are_documented(role: str) -> None:
    assert "main" in entry_points(role)
    for name, entry_point in entry_points(role).items():
        assert role_file(role, "tasks", f"{name}.yml").is_file()
        for key in ("short_description", "description", "author", "version_added"):
            assert entry_point.get(key), (name, key)
    assert [
        name for name, option in options(role).items() if not (option.get("description") and option.get("type"))
    ] == []


@by_role
def test_defaults_have_the_documented_type(role: str) -> None:
    static = {name: option for name, option in options(role).items() if "default" in option}
    given = {name: defaults(role)[name] for name in static}
    assert ArgumentSpecValidator(static).validate(given).error_messages == []


@by_role
def test_computed_defaults_are_described_with_their_variables(role: str) -> None:
    for name, value in defaults(role).items():
        if is_static(value):
            continue
        description = words(options(role)[name]["description"])
        assert "Defaults to " in description, name
        sources = {source for text in texts(value) for source in names_in(text) if source.startswith("cluster_")}
        assert {source for source in sources if source not in description} == set(), name


@by_role
def test_options_with_secrets_have_no_log(role: str) -> None:
    for name, option in options(role).items():
        if re.search(r"_(credentials|token|secret|password|certificate_key)$", name):
            assert option.get("no_log") is True, name


@by_role
def test_variables_have_the_prefix_of_the_role(role: str) -> None:
    prefixes = (f"{role}_", f"__{role}_")
    read = {name for path in working_files(role) for name in names_read(path)} - MAGIC
    others = {name for name in read if not name.startswith((*prefixes, "cluster_", "ansible_"))}
    assert others == set()
    files = working_files(role)
    set_here = {*defaults(role), *load(role_file(role, "vars", "main.yml"))}
    set_here |= {name for path in files for task in tasks_in(load(path)) for name in names_set(task)}
    # variables of Ansible, such as ansible_connection
    set_here = {name for name in set_here if not name.startswith("ansible_")}
    assert {name for name in set_here if not name.startswith(prefixes)} == set()


@by_role
def test_role_uses_no_inventory_group(role: str) -> None:
    assert [str(path) for path in working_files(role) if names_read(path) & {"groups", "group_names"}] == []


@by_role
def test_role_uses_modules_and_no_commands(role: str) -> None:
    assert [commands_in(path) for path in working_files(role) if commands_in(path)] == []


@by_playbook
def test_playbook_uses_modules_and_no_commands(playbook: Path) -> None:
    assert commands_in(playbook) == []


@by_operation
def test_playbook_has_the_opening_and_the_closing(playbook: Path) -> None:
    plays = load(ROOT / "playbooks" / playbook.name)
    ends = [plays[end]["ansible.builtin.import_playbook"] for end in (0, -1)]
    assert ends == ["_shared/open.yml", "_shared/close.yml"]
    assert plays[0]["vars"]["__operation"] == playbook.stem
    assert (ROOT / "playbooks" / plays[0]["vars"]["__operation_plan"]).is_file()


@by_operation
def test_readme_or_a_page_of_operations_shows_the_playbook(playbook: Path) -> None:
    pages = [ROOT / "README.md", *ROOT.glob("docs/operations/*.md")]
    assert any(f"ansible-playbook kubeadm.ha.{playbook.stem} " in page.read_text() for page in pages)


def test_playbooks_use_existing_options_and_all_required_ones() -> None:
    known = {name for role in ROLES for name in options(role)}
    passed = {name for playbook in PLAYBOOKS for _role, names, _entry in calls_in(load(playbook)) for name in names}
    # These are no public names: only the collection's own playbooks pass them.
    private = {name for path in ROOT.glob("roles/*/*/*.yml") for name in names_read(path) if name.startswith("__")}
    assert passed - known - private == set()
    assert {name for role in ROLES for name in required(role)} - passed == set()


@by_playbook
def test_playbook_uses_existing_entry_points(playbook: Path) -> None:
    assert [
        (role, name)
        for role, name in other_entry_points_in(load(playbook))
        if name not in {*entry_points(role), *(path.stem for path in role_file(role, "tasks").glob("_*.yml"))}
    ] == []


@by_role
def test_readme_has_a_valid_example(role: str) -> None:
    plays = [play for example in examples(role_file(role, "README.md")) for play in example]
    calls = [(names, entry) for called, names, entry in calls_in(plays) if called == f"kubeadm.ha.{role}"]
    assert calls
    for names, entry in calls:
        assert required(role, entry) <= names <= set(options(role))
    assert [(called, name) for called, name in other_entry_points_in(plays) if name not in entry_points(called)] == []


@by_role
def test_readme_names_only_existing_variables(role: str) -> None:
    text = role_file(role, "README.md").read_text(encoding="utf-8")
    text = re.sub(r"(?s)<!-- BEGIN.*<!-- END", "", text)  # the generator knows only existing variables
    assert text.startswith(f"# kubeadm.ha.{role}\n")
    assert "(meta/argument_specs.yml)" in text
    assert "(../../docs/tested.md" in text
    named = set(re.findall(r"`((?:cluster|" + "|".join(ROLES) + r")_\w+)`", text))
    known = users_variables.all_names() | declared_variables() | set(ROLES)
    assert {name for name in named if name not in known} == set()


def test_every_variable_is_declared_and_no_other() -> None:
    assert cluster_variables() - declared_variables() == set()
    plugins = [path for path in (ROOT / "plugins").rglob("*.py") if "declared" not in path.parts]
    read = cluster_variables() | {
        name for path in plugins for name in re.findall(r'"(cluster_\w+)"', path.read_text(encoding="utf-8"))
    }
    assert users_variables.VARIABLES.keys() - read == set()


def defaults_in(text: str) -> Iterator[tuple[str, nodes.Filter, str]]:
    """All uses of a user's variable with ``default()``: its name, the filter, and the next filter."""
    tree = jinja2.Environment(autoescape=False).parse(text)
    outer = {id(call.node): call.name for call in tree.find_all(nodes.Filter)}
    for call in tree.find_all(nodes.Filter):
        of_host = isinstance(call.node, nodes.Getattr) and isinstance(call.node.node, nodes.Getitem)
        name = call.node.attr if of_host else getattr(call.node, "name", "")
        if call.name == "default" and name in users_variables.VARIABLES:
            yield name, call, outer.get(id(call), "")


@by_role
def test_roles_read_variables_with_their_types_and_defaults(role: str) -> None:
    found = [use for path in working_files(role) for text in texts(load(path)) for use in defaults_in(text)]
    for name, call, following in found:
        variable = users_variables.VARIABLES[name]
        if variable.can_be_empty:
            continue
        default, *replaces_empty = call.args
        assert replaces_empty == [nodes.Const(True)], f"{name}: an empty value means that it is not set"
        if isinstance(default, nodes.Const) and default.value not in (None, ""):
            assert default.value == variable.default, name
            assert following == {int: "int", bool: "bool"}.get(variable.type, following), name


def test_each_variable_of_users_has_an_example() -> None:
    shown = {name for example in examples(VARIABLES) for name in example}
    assert shown == users_variables.VARIABLES.keys()


def test_inventories_set_only_documented_variables() -> None:
    files = [path for kind in ("group_vars", "host_vars") for path in ROOT.glob(f"inventories/**/{kind}/**/*.yml")]
    known = users_variables.all_names()
    assert files
    unknown = {name for path in files for name in load(path) if not name.startswith("ansible_")} - known
    assert unknown == set()


@pytest.mark.parametrize(
    "path",
    [VARIABLES, *(path for role in ROLES for path in sorted(role_file(role).rglob("*.md")))],
    ids=lambda path: str(path.relative_to(ROOT)),
)
def test_documentation_uses_inclusive_terms(path: Path) -> None:
    text = path.read_text(encoding="utf-8").replace("system:masters", "")  # the name of a Kubernetes group
    assert re.findall(r"\b(?:master|slave|blacklist|whitelist)\w*", text, re.IGNORECASE) == []


def test_recover_has_all_phases_of_site_in_their_order():
    site, recover = (
        [play.get("ansible.builtin.import_playbook") for play in load(ROOT / f"playbooks/{name}.yml")]
        for name in ("site", "recover")
    )
    assert [phase for phase in recover if phase in site] == site
