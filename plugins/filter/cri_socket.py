# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: cri_socket
short_description: The socket of a container runtime
version_added: 0.1.0
description:
  - Internal. It can change in any release.
  - Returns the socket of a container runtime in the form that this Kubernetes version needs. If kubeadm always gets it,
    it works on hosts with several runtimes.
positional: _input, version
options:
  _input:
    description: The container runtime, as in C(cluster_container_runtime).
    type: str
    required: true
    choices: [containerd, crio, docker]
  version:
    description: The Kubernetes version.
    type: str
    required: true
  socket:
    description: Another socket than the default of the runtime, with or without C(unix://).
    type: str
"""

EXAMPLES = r"""
- name: Print the socket of containerd
  ansible.builtin.debug:
    msg: "{{ 'containerd' | kubeadm.ha.cri_socket('1.34.0') }}"
"""

RETURN = r"""
_value:
  description: A path, from Kubernetes 1.24 on with C(unix://).
  type: str
  sample: unix:///run/containerd/containerd.sock
"""

from collections.abc import Callable

from ansible.errors import AnsibleFilterError

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes


def cri_socket(runtime: str, version: str, socket: str | None = None) -> str:
    """See DOCUMENTATION."""
    try:
        return container_runtimes.cri_socket(runtime, versions.parse(version), socket)
    except ValueError as error:
        raise AnsibleFilterError(f"cri_socket: {error}") from error


class FilterModule:
    """Filters by name."""

    def filters(self) -> dict[str, Callable[..., str]]:
        return {"cri_socket": cri_socket}
