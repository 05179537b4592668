# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: snapshots
short_description: The stored snapshots of a cluster
version_added: 1.0.0
description:
  - Internal. It can change in any release.
  - Returns the paths of a cluster's snapshots in a folder on the controller, the newest first. Their names contain the
    cluster's ID and the time. Other files are left out.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
options:
  _terms:
    description: The folder.
    required: true
  cluster_id:
    description: The ID of the cluster.
    type: str
    required: true
seealso:
  - module: kubeadm.ha.cluster_snapshot
"""

EXAMPLES = r"""
- name: Print the newest snapshot
  ansible.builtin.debug:
    msg: "{{ query('kubeadm.ha.snapshots', '/srv/snapshots', cluster_id='0123456789ab') | first }}"
"""

RETURN = r"""
_list:
  description: The paths.
  type: list
  elements: str
"""

from typing import Any

from ansible.plugins.lookup import LookupBase

from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive


class LookupModule(LookupBase):
    """See DOCUMENTATION."""

    def run(self, terms: list[Any], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[str]:
        self.set_options(var_options=variables, direct=kwargs)
        return [path for folder in terms for path in archive.stored(folder, self.get_option("cluster_id"))]
