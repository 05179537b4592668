# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible loads the callbacks beside a playbook without any setting, and each of our playbooks imports open.yml."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.failure_callback import FailureCallback


class CallbackModule(FailureCallback):
    """Puts each failure into ``operation_result``."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kubeadm_ha_failures"
    CALLBACK_NEEDS_ENABLED = False
