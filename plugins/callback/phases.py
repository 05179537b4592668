# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: phases
type: aggregate
short_description: Show the time of each play
version_added: 0.1.0
deprecated:
  removed_in: 99.0.0
  why: Another callback also shows the times. Ansible requires a version here, but no removal is planned.
  alternative: Use P(kubeadm.ha.compact#callback).
description:
  - After Ansible's recap, it prints the time of each play that had hosts.
requirements:
  - enable it in configuration (C(callbacks_enabled = kubeadm.ha.phases))
"""

import time
from typing import Any

from ansible.plugins.callback import CallbackBase

from ansible_collections.kubeadm.ha.plugins.callback.compact import durations
from ansible_collections.kubeadm.ha.plugins.module_utils._common import old_names


class CallbackModule(CallbackBase):
    """See DOCUMENTATION."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kubeadm.ha.phases"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self) -> None:
        super().__init__()
        # Each play is its name and its start. It counts only after a task has begun, because it can lack hosts.
        self._pending_play: tuple[str, float] | None = None
        self._starts: list[tuple[str, float]] = []

    def v2_playbook_on_start(self, playbook: Any) -> None:
        self._display.warning(old_names.warning("callback phases", "stdout_callback = kubeadm.ha.compact"))

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._pending_play = (play.get_name().strip(), time.monotonic())

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        if self._pending_play:
            self._starts.append(self._pending_play)
            self._pending_play = None

    def v2_playbook_on_stats(self, stats: Any) -> None:
        if self._starts:
            self._display.banner("TIME PER PHASE")
            for name, seconds in durations(self._starts, time.monotonic()).items():
                self._display.display(f"{seconds:7.1f} s  {name}")
