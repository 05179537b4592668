# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: kubeconfig_path
short_description: The default path of the administrator's kubeconfig
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - The path is C(kubeconfig) in the inventory's folder.
  - With C(-i FOLDER), it is C(.kube/kubeconfig) there, because Ansible reads each visible file of the folder as
    inventory.
  - If only one of the two files exists, the result is this one.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
"""

EXAMPLES = r"""
- name: Print the path
  ansible.builtin.debug:
    msg: "{{ cluster_kubeconfig_path | default(lookup('kubeadm.ha.kubeconfig_path'), true) }}"
"""

RETURN = r"""
_list:
  description: The path.
  type: list
  elements: str
"""

from typing import Any

from ansible.plugins.lookup import LookupBase

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import kubeconfig_files


class LookupModule(LookupBase):
    """See DOCUMENTATION."""

    def run(self, terms: list[Any], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[str]:
        return [kubeconfig_files.default_path(variables or {})]
