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

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, some
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import output
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, leave, module_errors, refuse
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.export import errors, export, hosts, writing

_CONNECTION_VARIABLES = {"ansible_python_interpreter"}.union(*constants.MAGIC_VARIABLE_MAPPING.values())
_PLUGIN_VARIABLE = re.compile(r"ansible_(ssh|sudo|su|become|paramiko)_")


class ActionModule(PlanAction):
    """See plugins/modules/export_inventory.py for options and return values."""

    OPTIONS = {
        "path": {"type": "path", "required": True},
        "scope": {"type": "list", "elements": "str", "required": True},
        "observation": {"type": "str"},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        refuse(errors.of_options(options["path"], options["scope"]))
        folder = Path(os.path.abspath(options["path"]))
        try:
            if folder.exists() and not (folder / writing.HOSTS).exists() and any(folder.iterdir()):
                refuse([errors.exists(folder, "other files")])
            if options["observation"] is None:  # the playbook checks its options before it asks the hosts
                return {}
            sources = self._sources(options, task_vars)
            exported = export.make(sources)
            files = {folder / name: text.encode() for name, text in writing.files(exported).items()}
            new_files = self._write_new_files(folder, files)
        except Refusal as refusal:
            refuse(refusal.problems)
        except OSError as error:
            found, advice = f"{folder} ({error.strerror})", "Choose another folder."
            problem = Problem(CLUSTER, "export_path", found, "a folder to write to", advice, "InvalidVariable")
            raise AnsibleActionFail(str(problem)) from None
        leave(errors.not_read(sources))
        if self._task.check_mode:
            last_line = f"A run without --check writes {folder}."
        else:
            last_line = f"The inventory is in {folder}."
        output.show_last(f"{writing.report(exported)}\n{last_line}")
        return {
            "changed": bool(new_files),
            "diff": [difference(str(path), "", content.decode()) for path, content in new_files.items()],
            "paths": [str(path) for path in files],
            "notes": exported.lines(),
        }

    def _write_new_files(self, folder: Path, files: Mapping[Path, bytes]) -> dict[Path, bytes]:
        """Write the files that do not exist yet, and return them. Refuse if one exists with another content."""
        differing = [path for path, content in files.items() if path.exists() and path.read_bytes() != content]
        if differing:
            refuse([errors.exists(folder, f"another {some([str(path.relative_to(folder)) for path in differing])}")])
        new_files = {path: content for path, content in files.items() if not path.exists()}
        if not self._task.check_mode:
            for path, content in new_files.items():
                path.parent.mkdir(parents=True, exist_ok=True)
                write_atomic(str(path), content, 0o644)
        return new_files

    def _sources(self, options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> dict[str, hosts.Source]:
        """Return for each host how Ansible reaches it, without passwords, and what ``export_info`` has read there."""
        inventory = Inventory.of_groups(options["scope"], task_vars, self._templar)
        sources = {}
        for host in sorted(options["scope"]):
            host_vars = task_vars["hostvars"].raw_get(host)
            result = host_vars.get(options["observation"]) or {}
            connection = [name for name in host_vars if name in _CONNECTION_VARIABLES or _PLUGIN_VARIABLE.match(name)]
            passwords = [name for name in connection if hosts.PASSWORD.search(name)]
            variables = inventory.values(host, {*connection, *hosts.IDENTIFYING, *hosts.KEPT} - set(passwords))
            if self._task.become:  # as with --become, which users of kubespray pass
                variables.setdefault("ansible_become", True)
            failures = module_errors({host: result}, "export_info", "found")
            sources[host] = hosts.Source(
                variables=json.loads(json.dumps(variables)),  # plain values, without Ansible's own types
                passwords=passwords,
                groups=list(host_vars.get("group_names", ())),
                found=json.loads(result["found"]) if "found" in result else None,
                error=failures[0].found if failures else "no answer",
            )
        return sources
