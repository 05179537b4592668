# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: runtime_packages
short_description: Packages of a container runtime
version_added: 1.0.0
description:
  - Internal. It can change in any release.
  - Returns the packages that install a container runtime.
positional: _input, format
options:
  _input:
    description: The container runtime, as in C(cluster_container_runtime).
    type: str
    required: true
  format:
    description: The format of the packages, V(deb) or V(rpm).
    type: str
    default: deb
"""

EXAMPLES = r"""
- name: Show the package of containerd
  ansible.builtin.debug:
    msg: "{{ 'containerd' | kubeadm.ha.runtime_packages }}"
"""

RETURN = r"""
_value:
  description: Names of packages.
  type: list
  elements: str
  sample: [containerd]
"""

from collections.abc import Callable

from ansible.errors import AnsibleFilterError

from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import RUNTIMES


def runtime_packages(runtime: str, format: str = "deb") -> list[str]:
    """See DOCUMENTATION."""
    if runtime not in RUNTIMES:
        raise AnsibleFilterError(f"runtime_packages: found {runtime!r}, expected one of {', '.join(RUNTIMES)}")
    return [RUNTIMES[runtime].packages[format]]


class FilterModule:
    """Filters by name."""

    def filters(self) -> dict[str, Callable[..., list[str]]]:
        return {"runtime_packages": runtime_packages}
