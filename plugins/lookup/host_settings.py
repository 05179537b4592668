# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: host_settings
short_description: All settings for the preparation of a host
version_added: 1.0.0
description:
  - Internal. It can change in any release.
  - Returns the variables of the current host that the roles for its preparation read. All templates are resolved.
  - Pass the result through the filter C(string). Otherwise, ansible-core 2.18 converts it to a mapping.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
options:
  _terms:
    description: The digest of the collection from M(kubeadm.ha.internal.cluster_plan).
"""

EXAMPLES = r"""
- name: Record that the host is prepared
  kubeadm.ha.internal.host_prepared:
    settings: "{{ lookup('kubeadm.ha.host_settings', cluster_plan_check.collection) | string }}"
"""

RETURN = r"""
_raw:
  description: The settings, as the text of one JSON object.
  type: list
  elements: str
"""

import contextlib
import json
from collections.abc import Mapping
from typing import Any

from ansible.plugins.lookup import LookupBase
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.declared.read_by_roles import READ_BY_ROLES
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Omitted

_NODE = ("preflight", "container_runtime", "kubernetes_packages", "cni")
_BY_GROUP = {
    "control_plane": (*_NODE, "local_proxy"),
    "workers": (*_NODE, "local_proxy"),
    "etcd": (*_NODE, "etcd"),
    "load_balancers": ("load_balancer", "virtual_ip"),
}
"""The roles with which site.yml prepares the hosts of each group."""
_THROUGH_THE_PLAN = {"virtual_ip": {"cluster_virtual_ip", "cluster_virtual_ip_interface", "cluster_virtual_router_id"}}
"""Variables that a role gets from the plan."""
_DECIDED_BY_THE_PLAN = {"preflight": {"cluster_kubelet_configuration", "cluster_node_kubelet_configuration"}}
"""Variables that a role reads only without a plan. A change of them prepares no host again."""


class LookupModule(LookupBase):
    """See DOCUMENTATION."""

    def run(self, terms: list[Any], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[str]:
        self.set_options(var_options=variables, direct=kwargs)
        return [collect(terms, variables or {}, self._templar)]


def collect(terms: list[Any], given: Mapping[str, Any], templar: Templar) -> str:
    """The result of the lookup. The action node_info compares it with the record, and must get the same text."""
    roles = {role for group in given.get("group_names", ()) for role in _BY_GROUP.get(group, ())}
    is_control_plane = "control_plane" in given.get("group_names", ())
    if is_control_plane and templar.template(given.get("cluster_virtual_ip_provider", "")) == "kube-vip":
        roles.add("virtual_ip")
    read, prefixes = frozenset().union(*map(_read_by, roles)), tuple(f"{role}_" for role in roles)
    found = {}
    for name in given:
        if name in read or name.startswith(prefixes):
            with contextlib.suppress(Omitted):
                found[name] = templar.template(given[name])
    return json.dumps({**found, "version of kubeadm.ha": terms}, sort_keys=True, default=str)


def _read_by(role: str) -> set[str]:
    """Return the users' variables that decide how a role prepares a host."""
    return (READ_BY_ROLES[role] - _DECIDED_BY_THE_PLAN.get(role, set())) | _THROUGH_THE_PLAN.get(role, set())
