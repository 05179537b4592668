# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the line of a log that tells why a program has stopped."""

from __future__ import annotations

import glob
import os
import re

from .._common import constants
from .._node import pod_logs

_LONGEST_LINE = 300
_READ_BYTES = 64 * 1024
# Fatal errors, then other errors, in the forms of klog, cobra, zap, CoreDNS, Calico, Cilium, kube-vip and Go.
_ERROR_PATTERNS = (
    re.compile(r'^(F\d{4} |Error: |panic: |fatal error: |\[FATAL])|"level":"(fatal|panic)"|"command failed"'),
    re.compile(r"\[(FATAL|PANIC)]\[|\blevel=(fatal|panic)\b"),
    re.compile(r'^(E\d{4} |\[ERROR]|[\d/]+ [\d:]+ ERROR )|"level":"error"|\[ERROR]\[|\blevel=error\b'),
)
_NOISE = re.compile(r'^[EFIW]\d{4} [\d:.]+ +\d+ \S+] |"(ts|caller|stacktrace)":"[^"]*",?')


def decisive(log: str) -> str:
    """Return the last fatal error, or else the last error, or else the last line. A stack trace may follow an error."""
    return last_error(log) or _shortened(log.strip().rpartition("\n")[2])


def last_error(log: str) -> str:
    """Return the last fatal error, or else the last error, or else nothing."""
    lines = log.splitlines()
    return _shortened(
        next((line for pattern in _ERROR_PATTERNS for line in reversed(lines) if pattern.search(line)), "")
    )


def _shortened(line: str) -> str:
    return _NOISE.sub("", line).strip()[:_LONGEST_LINE]


def of_static_pod(pod: str, folder: str = constants.POD_LOGS) -> str:
    """Return the ``decisive`` line of the static pod's newest log that is not empty."""
    try:
        for path in sorted(glob.glob(f"{folder}/kube-system_{pod}-*/{pod}/*.log"), key=os.path.getmtime, reverse=True):
            with open(path, "rb") as file:
                file.seek(max(0, os.path.getsize(path) - _READ_BYTES))
                if text := file.read().decode(errors="replace"):
                    return decisive(pod_logs.words(text, len(text)))
    except OSError:  # the kubelet removes old logs
        pass
    return ""
