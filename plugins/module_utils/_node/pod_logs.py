# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The logs of static pods, for messages."""

from __future__ import annotations

import glob
import os
import re

from .._common import constants
from .._common.files import read_text
from .._common.scrubber import Scrubber

# etcd prints its usage after a wrong flag, and Go prints a stack trace after a panic.
_CAUSE = re.compile(r"flag provided but not defined|invalid .*value .* for (flag )?-|panic: ")


def last_message(pod: str, folder: str = constants.POD_LOGS, container: str = "") -> str:
    """The last line with text in the newest log of a pod, or that with a wrong flag or a panic; empty without one.

    A container that has just started again has an empty log. Then the log of its last attempt counts.
    """
    try:
        paths = glob.glob(f"{folder}/kube-system_{pod}-*/{container or pod}/*.log")
        logs = sorted(paths, key=os.path.getmtime, reverse=True)
    except FileNotFoundError:  # the kubelet removes old logs
        return ""
    attempts = (read_text(path) for path in logs if os.path.dirname(path) == os.path.dirname(logs[0]))
    lines = [line for line in words(next(filter(None, attempts), ""), 200).splitlines() if line.strip()]
    return next(filter(_CAUSE.match, lines), lines[-1] if lines else "")[:500]


def words(log: str, lines: int = 8) -> str:
    """The last lines of a container's log, without the prefix of the runtime, and without secrets.

    Source: the CRI's log format (time, stream, tag, text). Docker writes one JSON object for each line.
    """
    messages = []
    for line in log.splitlines():
        match = re.match(r"^\S+ (?:stdout|stderr) [FP] (.*)$", line) or re.match(r'^\{"log":"(.*?)(?:\\n)?","', line)
        messages.append(match[1] if match else line)
    return Scrubber().text("\n".join(messages[-lines:]))
