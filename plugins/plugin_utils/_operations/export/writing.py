# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of an export. Pure."""

from __future__ import annotations

import re
from typing import Any

import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import some

from ..._input.inventory import GROUPS
from .control_plane import FILES
from .result import LEFT_OUT, SUPPLY, UNMANAGED, Export, Template

HOSTS = "hosts.yml"
_HEADINGS = {
    SUPPLY: "What you have to supply or do:",
    LEFT_OUT: "Not in the inventory:",
    UNMANAGED: "What no playbook manages:",
}


class _Dumper(yaml.SafeDumper):
    """Writes texts so that Ansible reads the same ones."""

    def ignore_aliases(self, _data: Any) -> bool:
        return True

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        super().increase_indent(flow, indentless=False)


def _text(dumper: yaml.SafeDumper, text: str) -> yaml.Node:
    is_unsafe = not isinstance(text, Template) and re.search(r"\{[{%#]|^#jinja2:", text)
    style = None
    if "\n" in text:
        style = "|"
    elif "{" in text:
        style = '"'
    return dumper.represent_scalar("!unsafe" if is_unsafe else "tag:yaml.org,2002:str", str(text), style=style)


_Dumper.add_multi_representer(str, _text)
_Dumper.add_representer(str, _text)


def dump(document: Any) -> str:
    return yaml.dump(document, Dumper=_Dumper, sort_keys=False, explicit_start=True, width=1 << 30)


def report(export: Export) -> str:
    lines = [
        export.title,
        *(f"  {group}: {some(sorted(export.groups[group]))}" for group in GROUPS if group in export.groups),
    ]
    for kind, notes in export.lines().items():
        if notes:
            lines += [_HEADINGS[kind], *(f"  {note}" for note in notes)]
    return "\n".join(lines)


def files(export: Export) -> dict[str, str]:
    """Return the contents of the files, by path below the folder.

    ``HOSTS`` comes first, because it marks the folder of an interrupted export.
    """
    host_variables = dict(export.hosts)
    children = {
        group: {"hosts": {host: host_variables.pop(host, {}) for host in sorted(export.groups[group])}}
        for group in GROUPS
        if group in export.groups
    }
    return {
        HOSTS: dump({"all": {"children": children}}),
        "group_vars/all.yml": dump(export.variables),
        **{f"{FILES}{path}": content for path, content in export.files.items()},
        "report.txt": f"{report(export)}\n",
    }
