# SPDX-License-Identifier: GPL-3.0-or-later
"""Write all that follows from the declarations in plugins/plugin_utils/_input/declared. ``make generate`` runs it.

Most files also have text that people write. There, only the lines between ``BEGIN name`` and ``END name`` change.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import inventory_schema
import yaml

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import records
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import kubespray_names, local_proxy, variables
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.declared import index, playbooks
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.declared.kinds import Option, Role, Variable
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.declared.messages.index import CODES
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.declared.roles import preflight

ROOT = Path(__file__).resolve().parents[1]
DECLARED = "plugins/plugin_utils/_input/declared"
AUTHOR = "The kubeadm.ha developers (@kubeadm-ha)"
TYPES = {str: "string", int: "number", bool: "boolean", list: "list", dict: "mapping"}


def files() -> Iterator[tuple[str, str]]:
    """Yield the path and the right content of each generated file."""
    yield with_parts("docs/messages.md", {"codes": code_table()})
    yield with_parts("docs/variables.md", variable_tables())
    yield with_parts("docs/reference/kubespray.md", {"variables": kubespray_table()})
    yield with_parts("docs/operations/runs.md", {"playbooks": playbook_table()})
    for name, role in index.ROLES.items():
        if not (ROOT / "roles" / name).is_dir():
            raise SystemExit(f"There is no folder roles/{name}. Remove the role from {DECLARED}/index.py.")
        defaults = {name: option.default for name, option in role.options.items() if option.default is not None}
        yield f"roles/{name}/meta/argument_specs.yml", argument_specs(name, role)
        yield with_parts(f"roles/{name}/defaults/main.yml", {"constants": as_yaml(defaults) if defaults else ""})
        yield with_parts(f"roles/{name}/README.md", {"variables": readme_table(role)})
    tools = {"__preflight_tools": [tool._asdict() for tool in preflight.TOOLS]}
    yield with_parts("roles/preflight/vars/main.yml", {"tools": as_yaml(tools, flow_style=None)})
    yield with_parts(f"{DECLARED}/read_by_roles.py", {"names": names_read_by_roles()})
    yield f"meta/{inventory_schema.VARIABLES_FILE}", as_json(inventory_schema.of_variables())
    yield f"meta/{inventory_schema.INVENTORY_FILE}", as_json(inventory_schema.of_inventory())


def with_parts(path: str, parts: Mapping[str, str]) -> tuple[str, str]:
    """Return the path, and the content of the file with these texts between their marks."""
    content = (ROOT / path).read_text(encoding="utf-8")
    for name, text in parts.items():
        marks = re.search(rf"BEGIN {re.escape(name)}:.*\n((?s:.*?))^.*END {re.escape(name)}\b", content, re.MULTILINE)
        if not marks:
            raise SystemExit(f"{path} needs a comment with 'BEGIN {name}:', and one with 'END {name}'.")
        content = content[: marks.start(1)] + text + content[marks.end(1) :]
    return path, content


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a table in Markdown, with an empty line before and after it."""
    lines = [f"| {' | '.join(cells)} |" for cells in (head, *rows)]
    lines.insert(1, "|---" * len(head) + "|")
    return "\n" + "\n".join(lines) + "\n\n"


def code_table() -> str:
    rows = [(f"`{name}`", CODES[name].meaning, CODES[name].action) for name in sorted(CODES, key=str.lower)]
    return table(("Code", "Meaning", "What to do"), rows)


def kubespray_table() -> str:
    rows = [
        (", ".join(f"`{name}`" for name in theirs.split()), f"`{ours}`. {note}" if note else f"`{ours}`")
        for theirs, ours, note in kubespray_names.TRANSLATIONS
    ]
    return table(("kubespray", "kubeadm.ha"), rows)


def playbook_table() -> str:
    rows = []
    for name, one in records.OPERATIONS.items():
        if not one.groups or one.changes == records.NEVER:  # the lease is on the hosts of a cluster
            lease = "never"
        else:
            lease = "always" if one.changes == records.ALWAYS else f"with `{'` or `'.join(one.changes)}`"
        dead = "refused" if one.refuses_dead else "not contacted"
        rows.append((f"`{name}.yml`", lease, one.limit, dead, "yes" if one.result else "no"))
    return table(("Playbook", "Takes the lease", "`--limit`", "Hosts in `cluster_dead`", "Has a digest"), rows)


def variable_tables() -> dict[str, str]:
    tables = {"all playbooks": option_table(playbooks.ALL_PLAYBOOKS)}
    for playbook, options in index.PLAYBOOKS.items():
        tables[f"{playbook}.yml"] = option_table(options)
    for subject, declared in index.SUBJECTS.items():
        rows = [
            (f"`{name}`", TYPES[variable.type], default_cell(variable), variable.description)
            for name, variable in declared.items()
        ]
        tables[subject] = table(("Variable", "Type", "Default", "Meaning"), rows)
    return tables


def option_table(declared: Mapping[str, Option | Variable]) -> str:
    rows = [(f"`{name}`", as_markdown(entry.description), default_cell(entry)) for name, entry in declared.items()]
    return table(("Variable", "Meaning", "Default"), rows)


def readme_table(role: Role) -> str:
    known: dict[str, Option | Variable] = {**index.VARIABLES, **role.options}
    text = option_table({name: known[name] for name in role.in_readme})
    # The links of cluster_ variables start in docs/.
    return re.sub(r"]\((?!https?:)", "](../../docs/", text.replace("](#", "](variables.md#")).replace("docs/../", "")


def default_cell(declared: Option | Variable) -> str:
    if declared.default_text:
        return as_markdown(declared.default_text)
    if isinstance(declared, Option) and declared.required:
        return "required"
    if declared.default in (None, "", [], {}):
        return "none"
    values = declared.default if isinstance(declared.default, list) else [declared.default]
    return ", ".join(f"`{str(value).lower() if isinstance(value, bool) else value}`" for value in values)


def as_markdown(text: str) -> str:
    """Turn Ansible's markup, such as ``C(name)`` and ``P(name#role)``, into code in Markdown."""
    return re.sub(r"\b[CVOMP]\((.*?)(#\w+)?\)", r"`\1`", text)


def argument_specs(name: str, role: Role) -> str:
    specs = {}
    for task_file, entry_point in role.entry_points.items():
        names = role.options if entry_point.options is None else entry_point.options
        specs[task_file] = {
            "short_description": entry_point.summary,
            "description": entry_point.description,
            "version_added": entry_point.version_added,
            "author": [AUTHOR],
            "options": {option: documented_spec(role.options[option]) for option in names},
        }
    return f"---\n# make generate writes this file from {DECLARED}/roles/{name}.py.\n" + as_yaml(
        {"argument_specs": specs}
    )


def documented_spec(option: Option) -> dict[str, Any]:
    spec = {"description": option.description, **option.argument_spec()}
    if option.default is None and option.default_text:
        spec["description"] = [option.description, f"Defaults to {option.default_text}."]
    if option.fields:
        spec["options"] = {name: documented_spec(field) for name, field in option.fields.items()}
    if option.version_added:
        spec["version_added"] = option.version_added
    return spec


class Dumper(yaml.SafeDumper):
    """Indents lists, as yamllint demands, and repeats a value instead of giving it an alias."""

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        super().increase_indent(flow, indentless=False)

    def ignore_aliases(self, data: Any) -> bool:
        return True


def as_yaml(data: Mapping[str, Any], flow_style: bool | None = False) -> str:
    return yaml.dump(data, Dumper=Dumper, sort_keys=False, width=110, allow_unicode=True, default_flow_style=flow_style)


def as_json(data: Mapping[str, Any]) -> str:
    return json.dumps(data, indent=2, ensure_ascii=False) + "\n"


def names_read_by_roles() -> str:
    """Return the entries of a dict in Python: the ``cluster_`` variables in each role that prepares hosts."""
    lines = []
    for role in (prefix.rstrip("_") for prefix in variables.ROLES):
        folders = [ROOT / "roles" / role / name for name in ("defaults", "tasks", "templates", "vars")]
        text = "\n".join(path.read_text("utf-8") for folder in folders for path in folder.rglob("*") if path.is_file())
        names = set(re.findall(r"\bcluster_[a-z_]+", text))
        if "kubeadm.ha.endpoint" in text:
            names |= {local_proxy.MODE, local_proxy.ENDPOINT}
        lines += [f'    "{role}": {{\n', *(f'        "{name}",\n' for name in sorted(names)), "    },\n"]
    return "".join(lines)


def stale() -> dict[str, str]:
    """Return the right content of each file that does not have it."""
    return {
        path: content
        for path, content in files()
        if not (ROOT / path).exists() or (ROOT / path).read_text(encoding="utf-8") != content
    }


if __name__ == "__main__":
    for stale_path, right_content in stale().items():
        (ROOT / stale_path).write_text(right_content, encoding="utf-8")
        print(stale_path)
