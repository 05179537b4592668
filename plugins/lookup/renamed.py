# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: renamed
short_description: The value of a role's variable that had another name
version_added: 1.1.0
description:
  - For the roles of this collection. Returns the value of a variable, also if the user has set it with its old name.
  - The old name counts only if the current one has the role's default. The lookup then prints a warning.
  - For the old name of a role, it prints a warning, and returns the current name.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
options:
  _terms:
    description: The current names of variables, or the old names of roles.
    required: true
"""

EXAMPLES = r"""
- name: Print etcd_timeout_seconds, or etcd_patience_seconds
  ansible.builtin.debug:
    msg: "{{ lookup('kubeadm.ha.renamed', 'etcd_timeout_seconds') }}"
"""

RETURN = r"""
_list:
  description: The values.
  type: list
  elements: raw
"""

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common import old_names

ROLES = {"recovery": "recover", "snapshot_open": "open_snapshot"}
# By current name: the old one, and the default of both.
VARIABLES: dict[str, tuple[str, Any]] = {
    "etcd_timeout_seconds": ("etcd_patience_seconds", 300),
    "open_snapshot_cluster_id": ("snapshot_open_cluster_id", ""),
    "open_snapshot_dest": ("snapshot_open_dest", "/var/backups/kubeadm.ha/etcd.db"),
    "open_snapshot_file": ("snapshot_open_file", ""),
    "open_snapshot_files_dest": ("snapshot_open_files_dest", ""),
    "open_snapshot_host": ("snapshot_open_host", ""),
    "open_snapshot_package_manager": ("snapshot_open_package_manager", "auto"),
    "open_snapshot_passphrase_secret": ("snapshot_open_passphrase_secret", ""),
    "open_snapshot_private_key": ("snapshot_open_private_key", ""),
}


class LookupModule(LookupBase):
    """See DOCUMENTATION."""

    def run(self, terms: list[Any], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[Any]:
        return [self._value(name, variables or {}) for name in terms]

    def _value(self, name: str, variables: Mapping[str, Any]) -> Any:
        if name in ROLES:
            Display().warning(old_names.warning(f"role {name}", f"kubeadm.ha.{ROLES[name]}"))
            return ROLES[name]
        if name not in VARIABLES:
            known = ", ".join([*VARIABLES, *ROLES])
            raise AnsibleLookupError(f"renamed: found {name}, expected one of {known} [UnknownVariable]. Correct it.")
        old_name, default = VARIABLES[name]
        value = self._templar.template(variables.get(name, default))
        if value != default:
            return value
        old_value = self._templar.template(variables.get(old_name, default))
        if old_value == default:
            return value
        Display().warning(old_names.warning(f"variable {old_name}", name))
        return old_value
