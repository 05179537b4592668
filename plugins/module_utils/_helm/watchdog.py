# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""End a Helm that waits in vain. At SIGTERM, Helm marks its revision as failed."""

from __future__ import annotations

import subprocess
import threading
import time
from collections.abc import Callable

_INTERVAL_SECONDS = 5


class Watchdog:
    """Watches one process.

    Attributes:
        has_ended_it: whether the watchdog has ended the process.
    """

    def __init__(self, is_futile: Callable[[], bool]) -> None:
        self._is_futile = is_futile
        self.has_ended_it = False

    def start(self, process: subprocess.Popen[bytes]) -> None:
        threading.Thread(target=self._watch, args=(process,), daemon=True).start()

    def _watch(self, process: subprocess.Popen[bytes]) -> None:
        while True:
            time.sleep(_INTERVAL_SECONDS)
            if process.poll() is not None:
                return
            if self._is_futile():
                self.has_ended_it = True
                process.terminate()
                return
