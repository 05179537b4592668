# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: endpoint
short_description: Where the API of the cluster is reached
version_added: 1.1.0
description:
  - Internal. It can change in any release.
  - Returns C(cluster_control_plane_endpoint), or its default if C(cluster_load_balancer) is V(local).
author:
  - The kubeadm.ha developers (@kubeadm-ha)
options:
  external:
    description:
      - Return the endpoint of the load balancers and of clients outside of the cluster. It only differs if
        C(cluster_load_balancer) is V(local). Then it is C(cluster_external_endpoint), the virtual IP, or empty.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Wait until this node is Ready
  kubeadm.ha.node_ready:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
"""

RETURN = r"""
_raw:
  description: The endpoint, C(host:port).
  type: list
  elements: str
"""

from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import local_proxy


class LookupModule(LookupBase):
    """See DOCUMENTATION."""

    def run(self, terms: list[Any], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[str]:
        self.set_options(var_options=variables, direct=kwargs)
        variables = variables or {}
        values = {name: self._templar.template(variables[name]) for name in local_proxy.VARIABLES if name in variables}
        endpoint = local_proxy.external(values) if self.get_option("external") else local_proxy.endpoint(values)
        if endpoint is None:
            raise AnsibleLookupError(
                f"{local_proxy.ENDPOINT}: found nothing, expected host:port [MissingVariable]. Set it in the inventory."
            )
        return [endpoint]
