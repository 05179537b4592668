# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of action plugins that run a module of the collection on a host."""

from __future__ import annotations

from typing import Any

from ansible import constants as settings
from ansible.plugins.action import ActionBase

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, yaml_library

# An exception that ends a module is in another place in each version of Ansible.
_PLACES_OF_ERRORS = ("msg", "exception", "module_stderr", "module_stdout")


class HostAction(ActionBase):
    """Sends the controller's PyYAML to a host on which a module has found none, and runs that module again."""

    def _execute_module(self, *arguments: Any, **options: Any) -> dict[str, Any]:
        _prefer_system_python(options.get("task_vars") or {})
        # The failure of a module in the background would come too late.
        if not options.get("wrap_async"):
            result: dict[str, Any] = super()._execute_module(*arguments, **options)
            if not any(yaml_library.CODE in str(result.get(key)) for key in _PLACES_OF_ERRORS):
                return result
        sent: dict[str, Any] = super()._execute_module(
            "kubeadm.ha.internal.yaml_library", {"files": yaml_library.sources()}, task_vars=options.get("task_vars")
        )
        return sent if sent.get("failed") else super()._execute_module(*arguments, **options)


def _prefer_system_python(task_vars: dict[str, Any]) -> None:
    """Change the order in which Ansible discovers a Python. It would take the newest, which lacks the packages."""
    usual_order = settings.config.get_config_value("INTERPRETER_PYTHON_FALLBACK")
    task_vars.setdefault("ansible_interpreter_python_fallback", [constants.SYSTEM_PYTHON, *usual_order])
