# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: sandbox_image
short_description: The pause image of a Kubernetes version
version_added: 0.1.0
description:
  - Returns the image of the container that keeps the namespaces of a pod. It is the default in this version of kubeadm.
positional: _input
options:
  _input:
    description: A Kubernetes version.
    type: str
    required: true
  repository:
    description: Another image repository than the default of the version.
    type: str
"""

EXAMPLES = r"""
- name: Print the pause image
  ansible.builtin.debug:
    msg: "{{ '1.36.2' | kubeadm.ha.sandbox_image }}"
"""

RETURN = r"""
_value:
  description: Repository, name and tag.
  type: str
  sample: registry.example.com/pause:3.10.2
"""

from collections.abc import Callable

from ansible.errors import AnsibleFilterError

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions


def sandbox_image(version: str, repository: str | None = None) -> str:
    """See DOCUMENTATION."""
    try:
        return versions.sandbox_image(versions.parse(version), repository)
    except ValueError as error:
        raise AnsibleFilterError(f"sandbox_image: {error}") from error


class FilterModule:
    """Filters by name."""

    def filters(self) -> dict[str, Callable[..., str]]:
        return {"sandbox_image": sandbox_image}
