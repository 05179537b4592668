# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: phases
type: aggregate
short_description: Print the time of each play
version_added: 1.0.0
description:
  - At the end of a run, prints the time of each play that had hosts. A play with several batches has one line.
requirements:
  - enable it in configuration (C(callbacks_enabled = kubeadm.ha.phases))
"""

import time
from typing import Any

from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):
    """The times of plays. Plays without hosts are not counted."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kubeadm.ha.phases"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self) -> None:
        super().__init__()
        self._starts: list[tuple[str, float]] = []
        self._with_hosts: set[int] = set()

    def v2_playbook_on_play_start(self, play: Any) -> None:
        name = play.get_name().strip()
        if not self._starts or self._starts[-1][0] != name:  # Ansible starts a play again for each batch
            self._starts.append((name, time.monotonic()))

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        self._with_hosts.add(len(self._starts) - 1)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        ends = [start for _name, start in self._starts[1:]] + [time.monotonic()]
        self._display.banner("TIME PER PHASE")
        for index, ((name, start), end) in enumerate(zip(self._starts, ends)):
            if index in self._with_hosts:
                self._display.display(f"{end - start:7.1f} s  {name}")
        if self._starts:
            self._display.display(f"{ends[-1] - self._starts[0][1]:7.1f} s  in all")
