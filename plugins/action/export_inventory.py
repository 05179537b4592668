# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the inventory of a running cluster; the decisions are in ``plugin_utils/_operations/export``."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.errors import AnsibleActionFail
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, some
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.action import PlanAction, module_errors, refuse
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.export import export, hosts, writing

_CONNECTION = {"ansible_python_interpreter"}.union(*constants.MAGIC_VARIABLE_MAPPING.values())
_OF_PLUGINS = re.compile(r"ansible_(ssh|sudo|su|become|paramiko)_")


class ActionModule(PlanAction):
    """See plugins/modules/export_inventory.py for options and return values."""

    OPTIONS = {
        "path": {"type": "path", "required": True},
        "scope": {"type": "list", "elements": "str", "required": True},
        "observation": {"type": "str"},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if not options["path"]:
            action = "Add -e export_path=FOLDER."
            refuse([Problem(CLUSTER, "export_path", "nothing", "a new folder", action, "MissingVariable")])
        if not options["scope"]:
            action = "Name the hosts of the cluster with -i."
            refuse([Problem(CLUSTER, "inventory", "no host", "at least one", action, "MissingHosts")])
        folder = Path(os.path.abspath(options["path"]))
        try:
            if folder.exists() and not (folder / writing.HOSTS).exists() and any(folder.iterdir()):
                refuse([_exists(folder, "other files")])
            if options["observation"] is None:
                return {}
            made = export.make(self._sources(options, task_vars))
            files = {folder / name: text.encode() for name, text in writing.files(made).items()}
            other = [path for path, content in files.items() if path.exists() and path.read_bytes() != content]
            if other:
                refuse([_exists(folder, f"another {some([str(path.relative_to(folder)) for path in other])}")])
            new = {path: content for path, content in files.items() if not path.exists()}
            for path, content in () if self._task.check_mode else new.items():
                path.parent.mkdir(parents=True, exist_ok=True)
                write_atomic(str(path), content, 0o644)
        except Refusal as refusal:
            refuse(refusal.problems)
        except OSError as error:
            found, advice = f"{folder} ({error.strerror})", "Choose another folder."
            problem = Problem(CLUSTER, "export_path", found, "a folder to write to", advice, "InvalidVariable")
            raise AnsibleActionFail(str(problem)) from None
        end = f"A run without --check writes {folder}." if self._task.check_mode else f"The inventory is in {folder}."
        Display().display(f"{writing.report(made)}\n{end}")
        return {
            "changed": bool(new),
            "diff": [difference(str(path), "", content.decode()) for path, content in new.items()],
            "paths": [*map(str, files)],
            "notes": made.lines(),
        }

    def _sources(self, options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> dict[str, hosts.Source]:
        inventory, sources = Inventory.of_groups(options["scope"], task_vars, self._templar), {}
        for host in sorted(options["scope"]):
            given = task_vars["hostvars"].raw_get(host)
            result = given.get(options["observation"]) or {}
            names = [name for name in given if name in _CONNECTION or _OF_PLUGINS.match(name)]
            passwords = [name for name in names if hosts.PASSWORD.search(name)]
            variables = inventory.values(host, {*names, *hosts.IDENTIFYING, *hosts.KEPT} - {*passwords})
            if self._task.become:  # as with --become, which users of kubespray pass
                variables.setdefault("ansible_become", True)
            errors = module_errors({host: result}, "export_info", "found")
            sources[host] = hosts.Source(
                variables=json.loads(json.dumps(variables)),
                passwords=passwords,
                groups=[*given.get("group_names", ())],
                found=json.loads(result["found"]) if "found" in result else None,
                error=errors[0].found if errors else "no answer",
            )
        return sources


def _exists(folder: Path, found: str) -> Problem:
    action = "Choose a new folder, or delete this one. An export replaces no file."
    return Problem(CLUSTER, "export_path", f"{folder} with {found}", "a new or empty folder", action, "ExportExists")
