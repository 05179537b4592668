# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The strategies of Ansible with which the playbooks cannot work. Pure."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem


def check(name: str) -> list[Problem]:
    """Refuse Mitogen.

    It keeps one process for all modules of a host, and a forked process cannot use its connections.
    """
    if "mitogen" not in name:
        return []
    action = (
        "With Mitogen, the lease of a run is not renewed, and tasks stay in the network of a probe pod. "
        "Run the same command with ANSIBLE_STRATEGY=linear in the environment."
    )
    return [Problem("controller", "strategy of Ansible", name, "linear", action, "UnsupportedStrategy")]
