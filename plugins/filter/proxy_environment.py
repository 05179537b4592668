# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: proxy_environment
short_description: Environment variables for a proxy
version_added: 1.0.0
description:
  - Returns the environment variables with which programs use a proxy. Without a proxy, there are none.
positional: _input
options:
  _input:
    description: The addresses C(http) and C(https), and the exceptions C(no_proxy), as in C(cluster_proxy).
    type: dict
    required: true
  direct:
    description: More hosts and subnets that are reached without the proxy.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Download through the proxy
  ansible.builtin.get_url:
    url: https://example.com/file
    dest: /tmp/file
  environment: "{{ {'https': 'http://proxy.example.com:3128'} | kubeadm.ha.proxy_environment }}"
"""

RETURN = r"""
_value:
  description: The variables, in lower and in upper case.
  type: dict
"""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import proxy


def proxy_environment(value: Mapping[str, Any], direct: Sequence[str] = ()) -> dict[str, str]:
    """See DOCUMENTATION."""
    return proxy.environment(value, *direct)


class FilterModule:
    """Filters by name."""

    def filters(self) -> dict[str, Callable[..., dict[str, str]]]:
        return {"proxy_environment": proxy_environment}
