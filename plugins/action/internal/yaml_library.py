# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs each module that has no action plugin of its own. meta/runtime.yml lists them."""

from __future__ import annotations

from ansible.plugins.action.normal import ActionModule as Normal

from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.host_action import HostAction


class ActionModule(HostAction, Normal):
    """Ansible's normal action, for a host that may lack PyYAML."""
